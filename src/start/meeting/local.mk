libinternal_la_SOURCES += \
	%D%/agenda.c %D%/agenda.h \
	%D%/attendance.c %D%/attendance.h \
	%D%/base32.c %D%/base32.h \
	%D%/door.c %D%/door.h \
	%D%/edge_test.c %D%/edge_test.h \
	%D%/guest_list.c %D%/guest_list.h %D%/guest_list_bytes.c \
	%D%/invite.c %D%/invite_into.c \
	%D%/join.c \
	%D%/journal.c %D%/journal.h \
	%D%/meeting_code.c %D%/meeting_code.h \
	%D%/meeting_log.c %D%/meeting_log.h \
	%D%/meeting_message.c %D%/meeting_message.h \
	%D%/offer.c %D%/offer.h \
	%D%/own_peer_record.c %D%/own_peer_record.h \
	%D%/probe.c %D%/probe.h \
	%D%/proposal.c %D%/proposal.h \
	%D%/reception.c %D%/reception.h \
	%D%/secret_meeting.c %D%/secret_meeting.h \
	%D%/ticket.c %D%/ticket.h \
	%D%/visit.c %D%/visit.h
