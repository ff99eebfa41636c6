# Targets for libFuzzer; tools/fuzz builds and runs them. Without it they are check programs that run their corpus: a
# target's folder in corpus/ is FUZZ_CORPUS.
fuzz_programs = \
	fuzz_averager \
	fuzz_bulletin \
	fuzz_card \
	fuzz_checkpoint \
	fuzz_compress \
	fuzz_csv \
	fuzz_edges \
	fuzz_factor \
	fuzz_graphml \
	fuzz_jacobian \
	fuzz_levels \
	fuzz_libsvm \
	fuzz_precond \
	fuzz_model \
	fuzz_npy \
	fuzz_offer \
	fuzz_sheet \
	fuzz_site_stats \
	fuzz_proxy \
	fuzz_relay \
	fuzz_rest \
	fuzz_roll_call \
	fuzz_survey \
	fuzz_swarm \
	fuzz_ticket \
	fuzz_trip \
	fuzz_walk \
	fuzz_wire \
	fuzz_zmtp
fuzz_cppflags = $(AM_CPPFLAGS) -I$(top_srcdir)/tests/fuzz
EXTRA_DIST += %D%/corpus
if FUZZ
noinst_PROGRAMS += $(fuzz_programs)
fuzz_ldflags = $(AM_LDFLAGS) -fsanitize=fuzzer
fuzz_driver =
else
check_PROGRAMS += $(fuzz_programs)
TESTS += $(fuzz_programs)
fuzz_ldflags = $(AM_LDFLAGS)
fuzz_driver = %D%/fuzz_main.c
endif

fuzz_compress_SOURCES = %D%/fuzz_compress.c tests/contract/compressor_specs.c tests/contract/compressor_specs.h \
	$(fuzz_driver)
fuzz_compress_CPPFLAGS = $(fuzz_cppflags) -I$(top_srcdir)/tests/contract -DFUZZ_CORPUS=\"compress\"
fuzz_compress_LDFLAGS = $(fuzz_ldflags)
fuzz_compress_LDADD = $(internal_ldadd)

# Writes one folder of corpus/compress.
check_PROGRAMS += compressor_seeds
tests/tools/seeds.log: compressor_seeds$(EXEEXT)
compressor_seeds_SOURCES = %D%/compressor_seeds.c tests/contract/compressor_specs.c tests/contract/compressor_specs.h
compressor_seeds_CPPFLAGS = $(fuzz_cppflags) -I$(top_srcdir)/tests/contract
compressor_seeds_LDADD = $(internal_ldadd)

fuzz_averager_SOURCES = %D%/fuzz_averager.c $(fuzz_driver)
fuzz_averager_CPPFLAGS = $(fuzz_cppflags) -DFUZZ_CORPUS=\"averager\"
fuzz_averager_LDFLAGS = $(fuzz_ldflags)
fuzz_averager_LDADD = $(internal_ldadd)

fuzz_sheet_SOURCES = %D%/fuzz_sheet.c $(fuzz_driver)
fuzz_sheet_CPPFLAGS = $(fuzz_cppflags) -DFUZZ_CORPUS=\"sheet\"
fuzz_sheet_LDFLAGS = $(fuzz_ldflags)
fuzz_sheet_LDADD = $(internal_ldadd)

fuzz_checkpoint_SOURCES = %D%/fuzz_checkpoint.c $(fuzz_driver)
fuzz_checkpoint_CPPFLAGS = $(fuzz_cppflags) -DFUZZ_CORPUS=\"checkpoint\"
fuzz_checkpoint_LDFLAGS = $(fuzz_ldflags)
fuzz_checkpoint_LDADD = $(internal_ldadd)

fuzz_levels_SOURCES = %D%/fuzz_levels.c $(fuzz_driver)
fuzz_levels_CPPFLAGS = $(fuzz_cppflags) -DFUZZ_CORPUS=\"levels\"
fuzz_levels_LDFLAGS = $(fuzz_ldflags)
fuzz_levels_LDADD = $(internal_ldadd)

fuzz_card_SOURCES = %D%/fuzz_card.c $(fuzz_driver)
fuzz_card_CPPFLAGS = $(fuzz_cppflags) -DFUZZ_CORPUS=\"card\"
fuzz_card_LDFLAGS = $(fuzz_ldflags)
fuzz_card_LDADD = $(internal_ldadd)

fuzz_offer_SOURCES = %D%/fuzz_offer.c $(fuzz_driver)
fuzz_offer_CPPFLAGS = $(fuzz_cppflags) -DFUZZ_CORPUS=\"offer\"
fuzz_offer_LDFLAGS = $(fuzz_ldflags)
fuzz_offer_LDADD = $(internal_ldadd)

fuzz_ticket_SOURCES = %D%/fuzz_ticket.c $(fuzz_driver)
fuzz_ticket_CPPFLAGS = $(fuzz_cppflags) -DFUZZ_CORPUS=\"ticket\"
fuzz_ticket_LDFLAGS = $(fuzz_ldflags)
fuzz_ticket_LDADD = $(internal_ldadd)

fuzz_edges_SOURCES = %D%/fuzz_edges.c %D%/fuzz_topology.c %D%/fuzz_topology.h $(fuzz_driver)
fuzz_edges_CPPFLAGS = $(fuzz_cppflags) -DFUZZ_CORPUS=\"edges\"
fuzz_edges_LDFLAGS = $(fuzz_ldflags)
fuzz_edges_LDADD = $(internal_ldadd)

fuzz_graphml_SOURCES = %D%/fuzz_graphml.c %D%/fuzz_topology.c %D%/fuzz_topology.h $(fuzz_driver)
fuzz_graphml_CPPFLAGS = $(fuzz_cppflags) -DFUZZ_CORPUS=\"graphml\"
fuzz_graphml_LDFLAGS = $(fuzz_ldflags)
fuzz_graphml_LDADD = $(internal_ldadd)

fuzz_csv_SOURCES = %D%/fuzz_csv.c %D%/fuzz_data.c %D%/fuzz_data.h $(fuzz_driver)
fuzz_csv_CPPFLAGS = $(fuzz_cppflags) -DFUZZ_CORPUS=\"csv\"
fuzz_csv_LDFLAGS = $(fuzz_ldflags)
fuzz_csv_LDADD = $(internal_ldadd)

fuzz_libsvm_SOURCES = %D%/fuzz_libsvm.c %D%/fuzz_data.c %D%/fuzz_data.h $(fuzz_driver)
fuzz_libsvm_CPPFLAGS = $(fuzz_cppflags) -DFUZZ_CORPUS=\"libsvm\"
fuzz_libsvm_LDFLAGS = $(fuzz_ldflags)
fuzz_libsvm_LDADD = $(internal_ldadd)

fuzz_site_stats_SOURCES = %D%/fuzz_site_stats.c $(fuzz_driver)
fuzz_site_stats_CPPFLAGS = $(fuzz_cppflags) -DFUZZ_CORPUS=\"site_stats\"
fuzz_site_stats_LDFLAGS = $(fuzz_ldflags)
fuzz_site_stats_LDADD = $(internal_ldadd)

fuzz_factor_SOURCES = %D%/fuzz_factor.c $(fuzz_driver)
fuzz_factor_CPPFLAGS = $(fuzz_cppflags) -DFUZZ_CORPUS=\"factor\"
fuzz_factor_LDFLAGS = $(fuzz_ldflags)
fuzz_factor_LDADD = $(internal_ldadd)

fuzz_jacobian_SOURCES = %D%/fuzz_jacobian.c $(fuzz_driver)
fuzz_jacobian_CPPFLAGS = $(fuzz_cppflags) -DFUZZ_CORPUS=\"jacobian\"
fuzz_jacobian_LDFLAGS = $(fuzz_ldflags)
fuzz_jacobian_LDADD = $(internal_ldadd)

fuzz_rest_SOURCES = %D%/fuzz_rest.c $(fuzz_driver)
fuzz_rest_CPPFLAGS = $(fuzz_cppflags) -DFUZZ_CORPUS=\"rest\"
fuzz_rest_LDFLAGS = $(fuzz_ldflags)
fuzz_rest_LDADD = $(internal_ldadd)

fuzz_survey_SOURCES = %D%/fuzz_survey.c $(fuzz_driver)
fuzz_survey_CPPFLAGS = $(fuzz_cppflags) -DFUZZ_CORPUS=\"survey\"
fuzz_survey_LDFLAGS = $(fuzz_ldflags)
fuzz_survey_LDADD = $(internal_ldadd)

fuzz_precond_SOURCES = %D%/fuzz_precond.c $(fuzz_driver)
fuzz_precond_CPPFLAGS = $(fuzz_cppflags) -DFUZZ_CORPUS=\"precond\"
fuzz_precond_LDFLAGS = $(fuzz_ldflags)
fuzz_precond_LDADD = $(internal_ldadd)

fuzz_relay_SOURCES = %D%/fuzz_relay.c $(fuzz_driver)
fuzz_relay_CPPFLAGS = $(fuzz_cppflags) -DFUZZ_CORPUS=\"relay\"
fuzz_relay_LDFLAGS = $(fuzz_ldflags)
fuzz_relay_LDADD = $(internal_ldadd)

fuzz_trip_SOURCES = %D%/fuzz_trip.c tests/unit/node/replica_pool.c tests/unit/node/replica_pool.h $(fuzz_driver)
fuzz_trip_CPPFLAGS = $(fuzz_cppflags) -I$(top_srcdir)/tests/unit/node -DFUZZ_CORPUS=\"trip\"
fuzz_trip_LDFLAGS = $(fuzz_ldflags)
fuzz_trip_LDADD = $(internal_ldadd)

fuzz_walk_SOURCES = %D%/fuzz_walk.c $(fuzz_driver)
fuzz_walk_CPPFLAGS = $(fuzz_cppflags) -DFUZZ_CORPUS=\"walk\"
fuzz_walk_LDFLAGS = $(fuzz_ldflags)
fuzz_walk_LDADD = $(internal_ldadd)

fuzz_model_SOURCES = %D%/fuzz_model.c $(fuzz_driver)
fuzz_model_CPPFLAGS = $(fuzz_cppflags) -DFUZZ_CORPUS=\"model\"
fuzz_model_LDFLAGS = $(fuzz_ldflags)
fuzz_model_LDADD = $(internal_ldadd)

fuzz_npy_SOURCES = %D%/fuzz_npy.c %D%/fuzz_data.c %D%/fuzz_data.h $(fuzz_driver)
fuzz_npy_CPPFLAGS = $(fuzz_cppflags) -DFUZZ_CORPUS=\"npy\"
fuzz_npy_LDFLAGS = $(fuzz_ldflags)
fuzz_npy_LDADD = $(internal_ldadd)

fuzz_proxy_SOURCES = %D%/fuzz_proxy.c $(fuzz_driver)
fuzz_proxy_CPPFLAGS = $(fuzz_cppflags) -DFUZZ_CORPUS=\"proxy\"
fuzz_proxy_LDFLAGS = $(fuzz_ldflags)
fuzz_proxy_LDADD = $(internal_ldadd)

fuzz_swarm_SOURCES = %D%/fuzz_swarm.c $(fuzz_driver)
fuzz_swarm_CPPFLAGS = $(fuzz_cppflags) -DFUZZ_CORPUS=\"swarm\"
fuzz_swarm_LDFLAGS = $(fuzz_ldflags)
fuzz_swarm_LDADD = $(internal_ldadd)

fuzz_zmtp_SOURCES = %D%/fuzz_zmtp.c tests/unit/transport/curve_server.c tests/unit/transport/curve_server.h \
	$(fuzz_driver)
fuzz_zmtp_CPPFLAGS = $(fuzz_cppflags) -I$(top_srcdir)/tests/unit/transport -DFUZZ_CORPUS=\"zmtp\"
fuzz_zmtp_LDFLAGS = $(fuzz_ldflags)
fuzz_zmtp_LDADD = $(internal_ldadd)

wire_sources = %D%/fuzz_wire.h tests/unit/node/post_office.c tests/unit/node/post_office.h
wire_cppflags = $(fuzz_cppflags) -I$(top_srcdir)/tests/unit/node
fuzz_wire_SOURCES = %D%/fuzz_wire.c $(wire_sources) $(fuzz_driver)
fuzz_wire_CPPFLAGS = $(wire_cppflags) -DFUZZ_CORPUS=\"wire\"
fuzz_wire_LDFLAGS = $(fuzz_ldflags)
fuzz_wire_LDADD = $(internal_ldadd)

fuzz_bulletin_SOURCES = %D%/fuzz_bulletin.c $(wire_sources) $(fuzz_driver)
fuzz_bulletin_CPPFLAGS = $(wire_cppflags) -DFUZZ_CORPUS=\"bulletin\"
fuzz_bulletin_LDFLAGS = $(fuzz_ldflags)
fuzz_bulletin_LDADD = $(internal_ldadd)

fuzz_roll_call_SOURCES = %D%/fuzz_roll_call.c $(fuzz_driver)
fuzz_roll_call_CPPFLAGS = $(fuzz_cppflags) -DFUZZ_CORPUS=\"roll_call\"
fuzz_roll_call_LDFLAGS = $(fuzz_ldflags)
fuzz_roll_call_LDADD = $(internal_ldadd)

# Writes corpus/wire.
EXTRA_PROGRAMS += wire_seeds
wire_seeds_SOURCES = %D%/wire_seeds.c $(wire_sources)
wire_seeds_CPPFLAGS = $(wire_cppflags)
wire_seeds_LDADD = $(internal_ldadd)
