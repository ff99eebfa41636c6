check_PROGRAMS += check_meeting
TESTS += check_meeting
check_meeting_SOURCES = %D%/check_meeting.c %D%/check_guest_list.c %D%/check_invitation.c %D%/check_offer.c \
	%D%/check_seats.c %D%/check_ticket.c
check_meeting_CPPFLAGS = $(unit_cppflags)
check_meeting_CFLAGS = $(unit_cflags)
check_meeting_LDADD = $(unit_ldadd)
