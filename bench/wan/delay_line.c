/*
 * Emulates a wide-area network between network namespaces, with one TUN device in each. Unlike netem, it needs no
 * kernel module.
 *
 * Usage: delay_line BITS_PER_SECOND DELAY JITTER LOSS QUEUE_BYTES SEED PCAP NAMESPACE...
 *
 * Site i owns 10.9.i.0/24. A packet passes the uplink of its sender, the delay, and the downlink of its receiver. Both
 * lines have the given rate and a drop-tail queue. The jitter is exponential and does not reorder packets. The commands
 * "down I" and "up I" on standard input cut and restore a site, and "reset" restarts the count of bytes. At the end of
 * the input, the program prints its statistics as JSON and exits. The capture has the headers of every packet that a
 * site sends, even if it is then lost.
 */
#ifndef _GNU_SOURCE
#define _GNU_SOURCE
#endif
#include <err.h>
#include <fcntl.h>
#include <linux/if_tun.h>
#include <math.h>
#include <net/if.h>
#include <poll.h>
#include <sched.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <time.h>
#include <unistd.h>

enum { SITES_MAX = 32, MTU = 1500, CAPTURED_BYTES = 96, FIXED_ARGUMENTS = 8 };
enum { IP_HEADER = 20, TARGET_SITE_OFFSET = 18 }; /* the third byte of the destination address */

/* A wake-up that is later than this many seconds counts as a stall of the machine. */
static const double STALL_MIN = 0.002;

typedef struct in_flight {
    struct in_flight *next;
    double due;
    int to, length;
    bool is_on_downlink;
    unsigned char data[MTU];
} in_flight;

static struct {
    double uplink_free, downlink_free, last_arrival[SITES_MAX];
    bool is_down;
} sites[SITES_MAX];
static struct pollfd fds[SITES_MAX + 1]; /* the devices, and then the standard input */
static int site_count;
static in_flight *pending; /* in the order of `due` */
static double rate, delay, jitter, loss, queue_bytes;
static long lost, overflowed, cut, sent_bytes;

static double
now(void)
{
    struct timespec t;

    clock_gettime(CLOCK_MONOTONIC, &t);
    return (double)t.tv_sec + 1e-9 * (double)t.tv_nsec;
}

static void
schedule(in_flight *p)
{
    in_flight **place = &pending;

    while (*place != NULL && (*place)->due <= p->due)
        place = &(*place)->next;
    p->next = *place;
    *place = p;
}

/* Advances p->due to the end of the transmission. Returns false if the queue is full. */
static bool
transmit(in_flight *p, double *line_free)
{
    if (*line_free - p->due > 8 * queue_bytes / rate) {
        overflowed++;
        return false;
    }
    p->due = *line_free = fmax(*line_free, p->due) + 8 * p->length / rate;
    return true;
}

/* Advances p->due to the arrival at the receiver's downlink. Returns false if the packet does not get there. */
static bool
cross(in_flight *p, int from)
{
    double *last = &sites[from].last_arrival[p->to];

    cut += sites[from].is_down;
    if (sites[from].is_down || !transmit(p, &sites[from].uplink_free))
        return false;
    if (drand48() < loss) {
        lost++;
        return false;
    }
    p->due = *last = fmax(*last, p->due + delay - jitter * log(1 - drand48()));
    return true;
}

static FILE *
open_capture(const char *path)
{
    enum { VERSION_2_4 = 0x40002, RAW_IP = 101 };
    const uint32_t head[] = { 0xa1b2c3d4, VERSION_2_4, 0, 0, CAPTURED_BYTES, RAW_IP };
    FILE *file = fopen(path, "w");

    if (file == NULL)
        err(1, "%s", path);
    fwrite(head, sizeof head, 1, file);
    return file;
}

static void
capture(FILE *file, const in_flight *p)
{
    const uint32_t kept = (uint32_t)(p->length < CAPTURED_BYTES ? p->length : CAPTURED_BYTES);
    const uint32_t head[] = { (uint32_t)p->due, (uint32_t)(1e6 * fmod(p->due, 1)), kept, (uint32_t)p->length };

    fwrite(head, sizeof head, 1, file);
    fwrite(p->data, kept, 1, file);
}

static void
accept_packet(int from, FILE *pcap)
{
    in_flight *p = calloc(1, sizeof *p);

    if (p == NULL)
        err(1, "packet");
    p->length = (int)read(fds[from].fd, p->data, MTU);
    p->due = now();
    p->to = p->data[TARGET_SITE_OFFSET];
    if (p->length >= IP_HEADER && p->data[0] >> 4 == 4 && p->to < site_count) {
        capture(pcap, p);
        sent_bytes += p->length;
        if (cross(p, from)) {
            schedule(p);
            return;
        }
    }
    free(p);
}

static void
advance_due_packets(void)
{
    while (pending != NULL && pending->due <= now()) {
        in_flight *p = pending;

        pending = p->next;
        if (!p->is_on_downlink && transmit(p, &sites[p->to].downlink_free)) {
            p->is_on_downlink = true;
            schedule(p);
            continue;
        }
        if (p->is_on_downlink && sites[p->to].is_down)
            cut++;
        else if (p->is_on_downlink && write(fds[p->to].fd, p->data, (size_t)p->length) < 0)
            lost++;
        free(p);
    }
}

/* Returns false at the end of the input. */
static bool
obey_command(void)
{
    char line[32];

    if (fgets(line, sizeof line, stdin) == NULL)
        return false;
    const long site = strtol(line + strcspn(line, " "), NULL, 10);

    if (strcmp(line, "reset\n") == 0)
        sent_bytes = 0;
    else if (site >= 0 && site < site_count)
        sites[site].is_down = strncmp(line, "down", 4) == 0;
    return true;
}

static int
open_device(const char *space)
{
    struct ifreq request = { .ifr_name = "wan0", .ifr_flags = IFF_TUN | IFF_NO_PI };
    char path[256];

    snprintf(path, sizeof path, "/run/netns/%s", space);
    if (setns(open(path, O_RDONLY), CLONE_NEWNET) != 0)
        err(1, "%s", path);
    const int fd = open("/dev/net/tun", O_RDWR | O_NONBLOCK);

    if (fd < 0 || ioctl(fd, TUNSETIFF, &request) != 0)
        err(1, "/dev/net/tun");
    return fd;
}

/* Returns the seconds by which the machine has delayed this program while packets were due. */
static double
forward_packets(FILE *pcap)
{
    double stalled = 0;

    for (;;) {
        const double wait = pending != NULL ? fmax(0, pending->due - now()) : 1, due = now() + wait;

        ppoll(fds, (nfds_t)site_count + 1, &(struct timespec){ (time_t)wait, (long)(1e9 * fmod(wait, 1)) }, NULL);
        if (pending != NULL && now() > due + STALL_MIN)
            stalled += now() - due;
        if (fds[site_count].revents != 0 && !obey_command())
            return stalled;
        for (int i = 0; i < site_count; i++)
            if (fds[i].revents & POLLIN)
                accept_packet(i, pcap);
        advance_due_packets();
    }
}

int
main(int argc, char **argv)
{
    site_count = argc - FIXED_ARGUMENTS;
    if (site_count < 1 || site_count > SITES_MAX)
        errx(2, "usage: delay_line BITS_PER_SECOND DELAY JITTER LOSS QUEUE_BYTES SEED PCAP NAMESPACE...");
    rate = strtod(argv[1], NULL);
    delay = strtod(argv[2], NULL);
    jitter = strtod(argv[3], NULL);
    loss = strtod(argv[4], NULL);
    queue_bytes = strtod(argv[5], NULL);
    srand48(strtol(argv[6], NULL, 10));
    FILE *pcap = open_capture(argv[7]);

    for (int i = 0; i < site_count; i++)
        fds[i] = (struct pollfd){ .fd = open_device(argv[FIXED_ARGUMENTS + i]), .events = POLLIN };
    fds[site_count] = (struct pollfd){ .fd = STDIN_FILENO, .events = POLLIN };
    /* Where it is permitted, real-time priority keeps the delays exact on a busy machine. */
    sched_setscheduler(0, SCHED_FIFO, &(struct sched_param){ .sched_priority = 1 });
    setvbuf(stdin, NULL, _IONBF, 0); /* ppoll cannot see a buffered command */
    puts("ready");
    fflush(stdout);

    const double stalled = forward_packets(pcap);

    printf("{\"kB\": %.1f, \"lost\": %ld, \"overflowed\": %ld, \"cut\": %ld, \"stalled\": %.2f}\n",
           1e-3 * (double)sent_bytes / site_count, lost, overflowed, cut, stalled);
    return fclose(pcap) != 0;
}
