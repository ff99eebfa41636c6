#include "relay.h"

#include "core/base/clock.h"

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <math.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

enum { ROUTES = 256, CONNECTIONS = 256, PIECE = 16384, HELD = 1 << 20 };

/* Bytes that wait for their time. */
typedef struct piece {
    struct piece *next;
    double due;
    size_t len, sent;
    uint8_t bytes[];
} piece;

/* One end of a connection, and the bytes in transit to it. */
typedef struct {
    int fd;
    piece *first, **last;
    size_t held;
    double due; /* of the last piece */
} end;

typedef struct {
    int used, ending; /* ending: one end has closed, the other gets what is left */
    int is_forgotten;
    size_t route;
    end ends[2]; /* who connected, and where that leads */
} connection;

typedef struct {
    relay_route at;
    int faulty;
    relay_order order;
    double until;
    size_t passed;            /* bytes since the order, for corruption */
    uint8_t recording[PIECE]; /* the first bytes that were sent */
    size_t recorded;
    int replayer; /* connection that repeats them; 0: none */
} route;

typedef struct {
    route routes[ROUTES];
    size_t count;
    connection connections[CONNECTIONS];
    int orders;
    size_t taken; /* orders */
    double now;
} relay;

/* ---- connections */

static void
close_connection(connection *c)
{
    for (int i = 0; i < 2; i++) {
        for (piece *p = c->ends[i].first, *next; p != NULL; p = next) {
            next = p->next;
            free(p);
        }
        close(c->ends[i].fd);
    }
    c->used = 0;
}

static void
close_route(relay *self, size_t w)
{
    for (size_t i = 0; i < CONNECTIONS; i++)
        if (self->connections[i].used && self->connections[i].route == w)
            close_connection(&self->connections[i]);
}

static void
open_end(end *e, int fd)
{
    int one = 1;

    setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &one, sizeof one);
    fcntl(fd, F_SETFL, O_NONBLOCK);
    *e = (end){ .fd = fd };
    e->last = &e->first;
}

/* Returns -1 if the connection fails. */
static int
connect_onward(const route *w)
{
    const struct sockaddr_in to = { .sin_family = AF_INET,
                                    .sin_addr.s_addr = htonl(INADDR_LOOPBACK),
                                    .sin_port = htons(w->at.port) };
    const int fd = socket(AF_INET, SOCK_STREAM, 0);

    if (connect(fd, (const struct sockaddr *)&to, sizeof to) == 0)
        return fd;
    close(fd);
    return -1;
}

static void
accept_connection(relay *self, size_t w)
{
    int from = accept(self->routes[w].at.listener, NULL, NULL), onward;
    connection *c = self->connections;

    while (c < self->connections + CONNECTIONS && c->used)
        c++;
    if (from < 0)
        return;
    if (c == self->connections + CONNECTIONS ||
        (self->routes[w].faulty && self->routes[w].order.fault == RELAY_CUT) ||
        (onward = connect_onward(&self->routes[w])) < 0) {
        close(from);
        return;
    }
    *c = (connection){ .used = 1, .route = w };
    open_end(&c->ends[0], from);
    open_end(&c->ends[1], onward);
}

/* ---- bytes */

/* When a piece may arrive: never before the one in front of it. */
static double
due_time(const relay *self, const route *w, const end *to, size_t len)
{
    double late = w->faulty && w->order.fault == RELAY_DELAY ? w->order.amount : 0;
    double takes = w->faulty && w->order.fault == RELAY_THROTTLE ? (double)len / w->order.amount : 0;

    return fmax(self->now + late, to->due) + takes;
}

static void
corrupt(route *w, piece *p)
{
    size_t every = (size_t)w->order.amount;

    for (size_t i = 0; i < p->len; i++)
        if (++w->passed % every == 0)
            p->bytes[i] ^= 0x55;
}

static void
record_and_repeat(route *w, piece *p)
{
    const size_t len = p->len < PIECE - w->recorded ? p->len : PIECE - w->recorded;

    memcpy(w->recording + w->recorded, p->bytes, len);
    w->recorded += len;
    if (w->faulty && w->order.fault == RELAY_REPLAY && 2 * p->len <= PIECE) {
        memcpy(p->bytes + p->len, p->bytes, p->len);
        p->len *= 2;
    }
}

static void
take_bytes(relay *self, connection *c, int from)
{
    route *w = &self->routes[c->route];
    end *to = &c->ends[!from];
    piece *p = malloc(sizeof *p + PIECE);
    ssize_t got = p != NULL ? read(c->ends[from].fd, p->bytes, PIECE) : -1;

    if (got <= 0) {
        if (got == 0)
            c->ending = 1;
        else if (errno != EAGAIN && errno != EINTR)
            close_connection(c);
        free(p);
        return;
    }
    p->next = NULL;
    p->len = (size_t)got;
    p->sent = 0;
    if (from == 0)
        record_and_repeat(w, p);
    if (w->faulty && w->order.fault == RELAY_CORRUPT)
        corrupt(w, p);
    if (w->faulty && w->order.fault == RELAY_TRUNCATE) {
        p->len = (p->len + 1) / 2;
        c->ending = 1;
        w->until = 0;
    }
    p->due = to->due = due_time(self, w, to, p->len);
    *to->last = p;
    to->last = &p->next;
    to->held += p->len;
}

static void
give_bytes(relay *self, connection *c, int side)
{
    end *to = &c->ends[side];

    while (to->first != NULL && to->first->due <= self->now) {
        piece *p = to->first;
        ssize_t put = send(to->fd, p->bytes + p->sent, p->len - p->sent, MSG_NOSIGNAL);

        if (put < 0 && errno != EAGAIN && errno != EINTR) {
            close_connection(c);
            return;
        }
        p->sent += put > 0 ? (size_t)put : 0;
        if (p->sent < p->len)
            return;
        if ((to->first = p->next) == NULL)
            to->last = &to->first;
        to->held -= p->len;
        free(p);
    }
    if (c->ending && c->ends[0].first == NULL && c->ends[1].first == NULL)
        close_connection(c);
}

/* ---- orders */

/* 0: there will be none any more. */
static int
take_order(relay *self)
{
    relay_order o;
    ssize_t got = read(self->orders, &o, sizeof o);

    self->taken += got == sizeof o;
    for (size_t i = 0; got == sizeof o && i < self->count; i++) {
        route *w = &self->routes[i];

        if (w->at.from != o.from || w->at.to != o.to)
            continue;
        w->order = o;
        w->faulty = 1;
        w->until = self->now + o.seconds;
        w->passed = 0;
        if (o.fault == RELAY_CUT)
            close_route(self, i);
        for (connection *c = self->connections; o.fault == RELAY_FORGET && c < self->connections + CONNECTIONS; c++)
            c->is_forgotten |= c->route == i;
        if (o.fault == RELAY_REPLAY && w->replayer == 0 && (w->replayer = connect_onward(w)) >= 0)
            send(w->replayer, w->recording, w->recorded, MSG_NOSIGNAL);
    }
    return got > 0;
}

/* Returns whether the last fault has ended just now. */
static int
end_faults(relay *self)
{
    int ended = 0, left = 0;

    for (size_t i = 0; i < self->count; i++) {
        route *w = &self->routes[i];

        if (w->faulty && w->until <= self->now) {
            w->faulty = 0;
            ended = 1;
        }
        left |= w->faulty;
    }
    return ended && !left;
}

/* ---- the loop */

static int
stalls(const relay *self, const connection *c)
{
    const route *w = &self->routes[c->route];

    return c->is_forgotten || (w->faulty && w->order.fault == RELAY_STALL);
}

/* Milliseconds until something is due by itself. */
static int
poll_timeout(const relay *self)
{
    double until = self->now + 60;

    for (size_t i = 0; i < self->count; i++)
        if (self->routes[i].faulty)
            until = fmin(until, self->routes[i].until);
    for (const connection *c = self->connections; c < self->connections + CONNECTIONS; c++)
        for (int side = 0; c->used && !stalls(self, c) && side < 2; side++)
            if (c->ends[side].first != NULL && c->ends[side].first->due > self->now)
                until = fmin(until, c->ends[side].first->due);
    return (int)ceil(fmax(0, until - self->now) * 1000);
}

static struct pollfd
poll_entry(const relay *self, const connection *c, int side)
{
    const end *e = &c->ends[side], *other = &c->ends[!side];
    struct pollfd p = { .fd = -1 };

    if (!c->used || stalls(self, c))
        return p;
    p.events = (short)((!c->ending && other->held < HELD ? POLLIN : 0) |
                       (e->first != NULL && e->first->due <= self->now ? POLLOUT : 0));
    p.fd = p.events ? e->fd : -1;
    return p;
}

static void
attend(relay *self, connection *c, int side, short events)
{
    if (c->used && (events & POLLOUT))
        give_bytes(self, c, side);
    if (c->used && !c->ending && (events & (POLLIN | POLLHUP | POLLERR)))
        take_bytes(self, c, side);
    if (c->used && !stalls(self, c))
        give_bytes(self, c, !side);
}

void
relay_run(const relay_route *routes, size_t count, int orders, void (*on_faults_over)(void *user, size_t orders),
          void *user)
{
    static struct pollfd p[1 + ROUTES + 2 * CONNECTIONS];
    relay *self = calloc(1, sizeof *self);
    int open = self != NULL && count <= ROUTES;

    for (size_t i = 0; open && i < count; i++)
        self->routes[i].at = routes[i];
    if (open) {
        self->count = count;
        self->orders = orders;
    }
    while (open) {
        self->now = p2pi_clock();
        p[0] = (struct pollfd){ .fd = orders, .events = POLLIN };
        for (size_t i = 0; i < count; i++)
            p[1 + i] = (struct pollfd){ .fd = routes[i].listener, .events = POLLIN };
        for (size_t i = 0; i < 2 * CONNECTIONS; i++)
            p[1 + count + i] = poll_entry(self, &self->connections[i / 2], (int)(i % 2));
        if (poll(p, 1 + count + 2 * CONNECTIONS, poll_timeout(self)) < 0 && errno != EINTR)
            break;
        self->now = p2pi_clock();
        if (end_faults(self))
            on_faults_over(user, self->taken);
        if (p[0].revents)
            open = take_order(self);
        for (size_t i = 0; i < 2 * CONNECTIONS; i++)
            if (p[1 + count + i].fd >= 0 && p[1 + count + i].revents)
                attend(self, &self->connections[i / 2], (int)(i % 2), p[1 + count + i].revents);
        for (size_t i = 0; i < count; i++)
            if (p[1 + i].revents)
                accept_connection(self, i);
    }
    free(self);
}
