libinternal_la_SOURCES += \
	%D%/barabasi_albert.c \
	%D%/barbell.c \
	%D%/contraction.c \
	%D%/directed.c \
	%D%/distances.c \
	%D%/draws.c %D%/draws.h \
	%D%/edges.c %D%/edges.h \
	%D%/erdos_renyi.c \
	%D%/exponential.c \
	%D%/files/adjacency.c \
	%D%/files/counted_formats.c \
	%D%/files/dot.c \
	%D%/files/edge_list.c \
	%D%/files/gml.c \
	%D%/files/graph_files.c \
	%D%/files/graph_files.h \
	%D%/files/graph_formats.h \
	%D%/files/graph_lines.c \
	%D%/files/graph_lines.h \
	%D%/files/graph_reader.c \
	%D%/files/graph_reader.h \
	%D%/files/graph_sheet.c \
	%D%/files/graph_sheet.h \
	%D%/files/graph_tokens.c \
	%D%/files/graph_tokens.h \
	%D%/files/list_guess.c \
	%D%/generator.c %D%/generator.h \
	%D%/geometric.c \
	%D%/graph_paths.c %D%/graph_paths.h \
	%D%/graph.h \
	%D%/lattice_graphs.c \
	%D%/listed_edges.c \
	%D%/matchings.c \
	%D%/mixing.c \
	%D%/mixing_file.c \
	%D%/pair_set.c %D%/pair_set.h \
	%D%/periodic.c \
	%D%/random_regular.c \
	%D%/schedule.c %D%/schedule.h \
	%D%/simple_graphs.c \
	%D%/site_names.c %D%/site_names.h \
	%D%/small_world.c \
	%D%/spectrum.c \
	%D%/topologies.def \
	%D%/topology.c \
	%D%/topology_metrics.c \
	%D%/topology_print.c \
	%D%/topology_registry.c \
	%D%/topology_rows.c \
	%D%/vertex_cut.c

if WITH_FORMATS
libinternal_la_SOURCES += %D%/files/graphml.c
else
libinternal_la_SOURCES += %D%/files/graphml_left_out.c
endif
