# The layout under share/ is the installed one: tests point P2POPT_DATADIR here.
sampledatadir = $(pkgdatadir)/data
optimadir = $(pkgdatadir)/optima
if WITH_FORMATS
dist_sampledata_DATA = \
	%D%/data/README \
	%D%/data/a9a.svm.gz \
	%D%/data/breast-cancer.svm.gz \
	%D%/data/digits.svm.gz \
	%D%/data/dna.svm.gz \
	%D%/data/fashion10k.csv.gz \
	%D%/data/grants.svm.gz \
	%D%/data/heart.svm.gz \
	%D%/data/spam.svm.gz
dist_optima_DATA = \
	%D%/optima/a9a_1e-3.npy \
	%D%/optima/a9a_1overN.npy \
	%D%/optima/breast-cancer_1e-3.npy \
	%D%/optima/breast-cancer_1overN.npy \
	%D%/optima/digits_1e-3.npy \
	%D%/optima/dna_1e-3.npy \
	%D%/optima/grants_1e-3.npy \
	%D%/optima/grants_1overN.npy \
	%D%/optima/heart_1e-3.npy \
	%D%/optima/heart_1overN.npy \
	%D%/optima/spam_1e-3.npy \
	%D%/optima/spam_1overN.npy \
	%D%/optima/optima.csv
endif
claimsdir = $(pkgdatadir)/claims
claiminputsdir = $(claimsdir)/inputs
if WITH_TOOL
dist_claims_DATA = \
	%D%/claims/3lc.claim \
	%D%/claims/a2sgd.claim \
	%D%/claims/acpsgd.claim \
	%D%/claims/adacgd.claim \
	%D%/claims/adacomp.claim \
	%D%/claims/artemis.claim \
	%D%/claims/biased.claim \
	%D%/claims/bytecomp.claim \
	%D%/claims/cafe-s.claim \
	%D%/claims/cafe.claim \
	%D%/claims/canita.claim \
	%D%/claims/clan.claim \
	%D%/claims/cold.claim \
	%D%/claims/comp-ams.claim \
	%D%/claims/compressed-scaffnew.claim \
	%D%/claims/dasha.claim \
	%D%/claims/dgc.claim \
	%D%/claims/diana+.claim \
	%D%/claims/dore.claim \
	%D%/claims/ec-lsvrg.claim \
	%D%/claims/ef-bv.claim \
	%D%/claims/ef-sgd.claim \
	%D%/claims/fastsgd.claim \
	%D%/claims/fo-sgd.claim \
	%D%/claims/gennorm.claim \
	%D%/claims/gmc.claim \
	%D%/claims/gof.claim \
	%D%/claims/greedylore.claim \
	%D%/claims/hdc.claim \
	%D%/claims/homomorphic.claim \
	%D%/claims/laser.claim \
	%D%/claims/layerwise.claim \
	%D%/claims/lhc.claim \
	%D%/claims/liec-sgd.claim \
	%D%/claims/marina.claim \
	%D%/claims/mcm.claim \
	%D%/claims/mergecomp.claim \
	%D%/claims/mlmc.claim \
	%D%/claims/natural.claim \
	%D%/claims/neolithic.claim \
	%D%/claims/newton-3pc.claim \
	%D%/claims/optimistic-masha.claim \
	%D%/claims/plan-bottleneck.claim \
	%D%/claims/plan-utility.claim \
	%D%/claims/powersgd+.claim \
	%D%/claims/powersgd.claim \
	%D%/claims/qallreduce.claim \
	%D%/claims/rosdhb.claim \
	%D%/claims/scafflix.claim \
	%D%/claims/scalecom.claim \
	%D%/claims/sidco.claim \
	%D%/claims/sketched-ams.claim \
	%D%/claims/sparsification-study.claim \
	%D%/claims/spherical.claim \
	%D%/claims/variance.claim
dist_claiminputs_DATA = \
	%D%/claims/inputs/bert.model \
	%D%/claims/inputs/gpu.costs \
	%D%/claims/inputs/guides.csv.gz \
	%D%/claims/inputs/near-1e-2.json \
	%D%/claims/inputs/near-1e-3.json \
	%D%/claims/inputs/near-1e-4.json \
	%D%/claims/inputs/resnet101.model \
	%D%/claims/inputs/resnet50.model \
	%D%/claims/inputs/subspace.svm \
	%D%/claims/inputs/uneven.txt \
	%D%/claims/inputs/uniform.txt \
	%D%/claims/inputs/vgg16.model
endif
webdir = $(pkgdatadir)/web
if WITH_WEB
dist_web_DATA = \
	%D%/web/curves.js \
	%D%/web/format.js \
	%D%/web/graph.js \
	%D%/web/icon.svg \
	%D%/web/index.html \
	%D%/web/layout.js \
	%D%/web/page.css \
	%D%/web/page.js \
	%D%/web/panels.js \
	%D%/web/runs.js \
	%D%/web/shares.js
endif
