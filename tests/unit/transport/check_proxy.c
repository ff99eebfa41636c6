/* The choice of a proxy, and the bytes of its dialogue. tests/swarm/outbound.sh uses real proxies. */
#include "core/base/clock.h"
#include "core/transport/dial/proxy_dialogue.h"
#include "runner.h"

#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

START_TEST(a_url_has_optional_parts)
{
    p2pi_proxy proxy;

    ck_ok(p2pi_proxy_read(&proxy, "https_proxy", "gate"));
    ck_assert(proxy.kind == P2PI_PROXY_HTTP && proxy.user[0] == '\0');
    ck_assert_str_eq(proxy.address.text, "gate:1080");
    ck_ok(p2pi_proxy_read(&proxy, "all_proxy", "SOCKS5h://me%40lab:a@b:c@[::1]:9050/"));
    ck_assert(proxy.kind == P2PI_PROXY_SOCKS5 && proxy.address.port == 9050);
    ck_assert_str_eq(proxy.address.host, "::1");
    ck_assert_str_eq(proxy.user, "me@lab");
    ck_assert_str_eq(proxy.password, "a@b:c");
}
END_TEST

START_TEST(an_invalid_url_does_not_show_its_password)
{
    p2pi_proxy proxy;

    ck_fails(p2pi_proxy_read(&proxy, "https_proxy", "https://me:secret@gate:3128"), P2P_EINVAL,
             "https_proxy=https://...@gate:3128: expected http://HOST:PORT or socks5://HOST:PORT");
    ck_fails(p2pi_proxy_read(&proxy, "all_proxy", "http://gate:70000"), P2P_EINVAL, "all_proxy=http://gate:70000");
    ck_fails(p2pi_proxy_read(&proxy, "all_proxy", "http://"), P2P_EINVAL, "expected");
}
END_TEST

static const struct {
    const char *list, *host;
    int excludes;
} exceptions[] = {
    { "*", "a.example.org", 1 },
    { "example.org", "a.Example.org", 1 },
    { "x, .example.org", "example.org", 1 },
    { "example.org", "anexample.org", 0 },
    { "*.example.org", "a.example.org", 1 },
    { "10.0.0.0/9", "10.127.0.1", 1 },
    { "10.0.0.0/9", "10.128.0.1", 0 },
    { "0.0.1", "10.0.0.1", 0 },
    { "10.0.0.1", "10.0.0.1", 1 },
    { "fe80::/10", "fe80::1", 1 },
    { "[::2]", "::2", 1 },
    { "10.0.0.0/", "11.0.0.1", 0 },
    { "10.0.0.0/33", "10.0.0.0", 0 },
    { ".,", "example.org.", 0 },
    { "example.org", "a.example.org.", 1 },
    { "example.org.", "a.example.org", 1 },
    { "example.org.", "anexample.org.", 0 },
    { "x,\texample.org\t", "example.org", 1 },
};

START_TEST(no_proxy_has_domains_and_networks)
{
    ck_assert_int_eq(p2pi_proxy_excludes(exceptions[_i].list, exceptions[_i].host), exceptions[_i].excludes);
}
END_TEST

START_TEST(the_variables_have_an_order)
{
    p2pi_proxy proxy;

    setenv("ALL_PROXY", "socks5://all", 1);
    setenv("https_proxy", "", 1);
    ck_ok(p2pi_proxy_choose(&proxy, "example.org"));
    ck_assert_str_eq(proxy.address.host, "all");
    setenv("https_proxy", "http://first", 1);
    ck_ok(p2pi_proxy_choose(&proxy, "example.org"));
    ck_assert_str_eq(proxy.address.host, "first");
    ck_ok(p2pi_proxy_choose(&proxy, "127.0.0.2"));
    ck_assert_int_eq(proxy.kind, P2PI_PROXY_NONE);
    setenv("NO_PROXY", "org", 1);
    ck_ok(p2pi_proxy_choose(&proxy, "example.org"));
    ck_assert_int_eq(proxy.kind, P2PI_PROXY_NONE);
    unsetenv("ALL_PROXY");
    unsetenv("https_proxy");
    unsetenv("NO_PROXY");
}
END_TEST

#define BYTES(text) text, sizeof text - 1

/* The parts of a SOCKS5 dialogue. A name or password is preceded by its length. */
#define OFFER_NO_LOGIN "\5\1\0"
#define OFFER_OPTIONAL_LOGIN "\5\2\0\2"
#define CHOOSE_NO_LOGIN "\5\0"
#define CHOOSE_LOGIN "\5\2"
#define LOGIN "\1"
#define LOGIN_OK "\1\0"
#define CONNECT_TO "\5\1\0"
#define CONNECTED_FROM "\5\0\0"
#define IPV4 "\1"
#define HOST "\3"
#define IPV6 "\4"
#define PORT_0 "\0\0"
#define PORT_443 "\1\273"

/*
 * `request` is everything that the client must send, and `reply` everything that it receives. The final "!" comes
 * from the peer behind the proxy, and must remain unread. The HTTP password is the example of RFC 7617. SOCKS5 is
 * defined in RFC 1928 and RFC 1929.
 */
static const struct {
    const char *url, *to, *reply;
    size_t reply_len;
    const char *request;
    size_t request_len;
} dialogues[] = {
    { "http://Aladdin:open%20sesame@gate", "[::2]:443", BYTES("HTTP/1.0 200 OK\r\nVia: gate\r\n\r\n!"),
      BYTES("CONNECT [::2]:443 HTTP/1.1\r\nHost: [::2]:443\r\n"
            "Proxy-Authorization: Basic QWxhZGRpbjpvcGVuIHNlc2FtZQ==\r\n\r\n") },
    { "gate", "host:443",
      BYTES("HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 103 \r\nLink: x\r\n\r\nHTTP/1.1 200 OK\r\n\r\n!"),
      BYTES("CONNECT host:443 HTTP/1.1\r\nHost: host:443\r\n\r\n") },
    { "socks5://gate", "10.0.0.1:443", BYTES(CHOOSE_NO_LOGIN CONNECTED_FROM HOST "\2hi" PORT_0 "!"),
      BYTES(OFFER_NO_LOGIN CONNECT_TO IPV4 "\12\0\0\1" PORT_443) },
    { "socks5://u:p@gate", "host:443", BYTES(CHOOSE_LOGIN LOGIN_OK CONNECTED_FROM IPV6 "sixteen bytes..." PORT_0 "!"),
      BYTES(OFFER_OPTIONAL_LOGIN LOGIN "\1u\1p" CONNECT_TO HOST "\4host" PORT_443) },
};

START_TEST(a_dialogue_leaves_the_bytes_of_the_partner)
{
    p2pi_stream stream = { .cancel = -1, .deadline = p2pi_clock() + 600 };
    p2pi_proxy proxy;
    p2pi_address to;
    char got[256];
    int ends[2];

    ck_assert_int_eq(socketpair(AF_UNIX, SOCK_STREAM, 0, ends), 0);
    stream.fd = ends[0];
    ck_assert_int_eq(write(ends[1], dialogues[_i].reply, dialogues[_i].reply_len), dialogues[_i].reply_len);
    ck_ok(p2pi_proxy_read(&proxy, "https_proxy", dialogues[_i].url));
    ck_assert(p2pi_address_read(&to, dialogues[_i].to, strlen(dialogues[_i].to), 0));
    ck_ok(p2pi_proxy_ask(&stream, &proxy, &to));
    ck_assert_int_eq(read(ends[1], got, sizeof got), dialogues[_i].request_len);
    ck_assert_mem_eq(got, dialogues[_i].request, dialogues[_i].request_len);
    ck_assert(read(ends[0], got, sizeof got) == 1 && got[0] == '!');
    close(ends[0]);
    close(ends[1]);
}
END_TEST

START_TEST(a_truncated_status_line_is_refused)
{
    static const char reply[] = "HTTP/1.1 2\r\n\r\n";
    p2pi_stream stream = { .cancel = -1, .deadline = p2pi_clock() + 600 };
    p2pi_proxy proxy;
    int ends[2];

    ck_assert_int_eq(socketpair(AF_UNIX, SOCK_STREAM, 0, ends), 0);
    stream.fd = ends[0];
    ck_assert_int_eq(write(ends[1], reply, sizeof reply), sizeof reply);
    ck_ok(p2pi_proxy_read(&proxy, "https_proxy", "http://gate"));
    ck_assert_int_eq(p2pi_proxy_ask(&stream, &proxy, &proxy.address), P2P_EPROTO);
    close(ends[0]);
    close(ends[1]);
}
END_TEST

Suite *proxy_suite(void);

Suite *
proxy_suite(void)
{
    Suite *suite = suite_create("proxy");
    TCase *tc = tcase_create("proxy");

    tcase_add_test(tc, a_url_has_optional_parts);
    tcase_add_test(tc, an_invalid_url_does_not_show_its_password);
    tcase_add_loop_test(tc, no_proxy_has_domains_and_networks, 0, sizeof exceptions / sizeof *exceptions);
    tcase_add_test(tc, the_variables_have_an_order);
    tcase_add_loop_test(tc, a_dialogue_leaves_the_bytes_of_the_partner, 0, sizeof dialogues / sizeof *dialogues);
    tcase_add_test(tc, a_truncated_status_line_is_refused);
    suite_add_tcase(suite, tc);
    return suite;
}
