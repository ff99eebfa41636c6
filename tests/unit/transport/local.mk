check_PROGRAMS += check_transport
TESTS += check_transport
check_transport_SOURCES = %D%/check_transport.c %D%/check_key_budget.c %D%/check_proxy.c %D%/check_sim_network.c \
	%D%/check_zmq_lanes.c %D%/check_zmq_link.c %D%/check_zmtp.c %D%/curve_server.c %D%/curve_server.h
check_transport_CPPFLAGS = $(unit_cppflags)
check_transport_CFLAGS = $(unit_cflags)
check_transport_LDADD = $(unit_ldadd)
