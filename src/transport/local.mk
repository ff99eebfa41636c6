libcore_la_SOURCES += \
	%D%/endpoint.c %D%/endpoint.h \
	%D%/host_name.c %D%/host_name.h \
	%D%/listener.c %D%/listener.h \
	%D%/transport.c %D%/transport.h \
	%D%/sim/sim_network.c %D%/sim/sim_network.h \
	%D%/sim/sim_processor.c %D%/sim/sim_processor.h \
	%D%/zmq/accepted.c %D%/zmq/accepted.h \
	%D%/zmq/socket_file.c %D%/zmq/socket_file.h \
	%D%/zmq/zmq_call.c %D%/zmq/zmq_call.h \
	%D%/zmq/zmq_guard.c %D%/zmq/zmq_guard.h \
	%D%/zmq/zmq_link.c %D%/zmq/zmq_link.h \
	%D%/zmq/zmq_memory.c %D%/zmq/zmq_memory.h \
	%D%/zmq/zmq_packet.c %D%/zmq/zmq_packet.h \
	%D%/zmq/zmq_peer.c %D%/zmq/zmq_peer.h \
	%D%/zmq/zmq_socket.c %D%/zmq/zmq_socket.h \
	%D%/zmq/zmq_zap.c %D%/zmq/zmq_zap.h
