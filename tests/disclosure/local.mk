# The attacks on a study. site_sums gives them the shares of one site, as its node computes them.
check_PROGRAMS += site_sums
site_sums_SOURCES = %D%/site_sums.c
site_sums_LDADD = $(internal_ldadd)
%D%/attacks.log %D%/study_sites.log: site_sums$(EXEEXT)
EXTRA_DIST += %D%/attacks.py %D%/keep_sums.c %D%/sites.py %D%/victim.py

# Tests that compare a study with noise to a reference call this program first.
check_PROGRAMS += fix_noise
fix_noise_SOURCES = %D%/fix_noise.c
fix_noise_LDADD = $(internal_ldadd)
