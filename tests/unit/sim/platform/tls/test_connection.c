/* OpenSSL's client and server talk in memory, and each end is decrypted with the server's key log.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <openssl/ssl.h>

#include "base/macros.h"
#include "base/rng.h"
#include "tls/client.h"
#include "tls/connection.h"

enum {
    CLIENT,
    SERVER
};

struct end {
    SSL *ssl;
    struct tls_connection *tap;
    struct buf seen[2]; /* by the tap: what was read, and what was written */
    struct buf got;     /* by OpenSSL */
    struct buf held;    /* by the editor */
};

struct pair {
    struct mem_pool *pool;
    struct tls_keyring *keyring;
    bool reveals_secrets;
    size_t piece; /* the bytes travel in pieces of this size */
    SSL_CTX *contexts[2];
    struct end ends[2];
};

static const struct {
    int version;
    const char *name;
} suites[] = {{TLS1_3_VERSION, "TLS_AES_128_GCM_SHA256"},
              {TLS1_3_VERSION, "TLS_AES_256_GCM_SHA384"},
              {TLS1_3_VERSION, "TLS_CHACHA20_POLY1305_SHA256"},
              {TLS1_2_VERSION, "ECDHE-ECDSA-AES128-GCM-SHA256"},
              {TLS1_2_VERSION, "ECDHE-ECDSA-AES256-GCM-SHA384"},
              {TLS1_2_VERSION, "ECDHE-ECDSA-CHACHA20-POLY1305"}};

static struct slice from_hex(struct slice hex, uint8_t *to)
{
    for (size_t i = 0; i < hex.len / 2; i++) {
        uint64_t byte = 0;
        assert_int_equal(slice_hex_to_u64(slice_of(hex.ptr + 2 * i, 2), &byte), 0);
        to[i] = (uint8_t)byte;
    }
    return slice_of(to, hex.len / 2);
}

/* Like Go, it reveals nothing when it resumes a session of TLS 1.2. */
static void on_key_log(const SSL *ssl, const char *line)
{
    const struct pair *p = SSL_get_app_data(ssl);
    struct slice rest = slice_str(line);
    uint8_t bytes[2][64];
    const struct slice label = slice_cut(&rest, ' ');
    const struct slice random = from_hex(slice_cut(&rest, ' '), bytes[0]);
    if (p->reveals_secrets && !(SSL_session_reused(ssl) && SSL_version(ssl) == TLS1_2_VERSION)) {
        tls_keyring_add(p->keyring, label, random, from_hex(rest, bytes[1]));
    }
}

static void use_certificate(SSL_CTX *context)
{
    EVP_PKEY *key = EVP_EC_gen("P-256");
    X509 *certificate = X509_new();
    X509_gmtime_adj(X509_getm_notBefore(certificate), 0);
    X509_gmtime_adj(X509_getm_notAfter(certificate), 3600);
    assert_int_equal(X509_set_pubkey(certificate, key), 1);
    assert_true(X509_sign(certificate, key, EVP_sha256()) > 0);
    assert_int_equal(SSL_CTX_use_certificate(context, certificate), 1);
    assert_int_equal(SSL_CTX_use_PrivateKey(context, key), 1);
    X509_free(certificate);
    EVP_PKEY_free(key);
}

static void limit_to_suite(SSL_CTX *context, int version, const char *suite)
{
    SSL_CTX_set_max_proto_version(context, version);
    assert_int_equal(version == TLS1_3_VERSION ? SSL_CTX_set_ciphersuites(context, suite)
                                               : SSL_CTX_set_cipher_list(context, suite),
                     1);
}

static void pair_init(struct pair *p, int version, const char *suite)
{
    *p = (struct pair){
        .pool = mem_pool_new(UINT64_C(1) << 26, 0xA5),
        .reveals_secrets = true,
        .piece = 1 << 20,
        .contexts = {SSL_CTX_new(TLS_client_method()), SSL_CTX_new(TLS_server_method())}};
    p->keyring = tls_keyring_new(mem_pool_mem(p->pool));
    use_certificate(p->contexts[SERVER]);
    SSL_CTX_set_keylog_callback(p->contexts[SERVER], on_key_log);
    limit_to_suite(p->contexts[CLIENT], version, suite);
}

static void pair_close(struct pair *p)
{
    for (struct end *e = p->ends; e < p->ends + 2 && e->ssl != NULL; e++) {
        SSL_set_shutdown(e->ssl, SSL_SENT_SHUTDOWN); /* else its session cannot be resumed */
        SSL_free(e->ssl);
        tls_connection_free(e->tap);
    }
}

static void pair_fini(struct pair *p)
{
    pair_close(p);
    SSL_CTX_free(p->contexts[CLIENT]);
    SSL_CTX_free(p->contexts[SERVER]);
    mem_pool_free(p->pool);
}

static void pair_open(struct pair *p)
{
    const struct buf empty = {.mem = mem_pool_mem(p->pool)};
    pair_close(p);
    for (int side = CLIENT; side <= SERVER; side++) {
        SSL *ssl = SSL_new(p->contexts[side]);
        p->ends[side] = (struct end){ssl,
                                     tls_connection_new(empty.mem, p->keyring, side == SERVER),
                                     {empty, empty},
                                     empty,
                                     empty};
        SSL_set_app_data(ssl, p);
        SSL_set_bio(ssl, BIO_new(BIO_s_mem()), BIO_new(BIO_s_mem()));
        (side == CLIENT ? SSL_set_connect_state : SSL_set_accept_state)(ssl);
    }
}

/* Drops the records that begin with '-', and holds back those that begin with '>'. */
static void edit(void *data, struct slice plain, struct buf *edited)
{
    struct end *e = data;
    if (!slice_starts_with(plain, "-")) {
        buf_add_slice(slice_starts_with(plain, ">") ? &e->held : edited, plain);
    }
}

static void flush(void *data, struct buf *edited)
{
    struct end *e = data;
    buf_add_slice(edited, buf_slice(&e->held));
    buf_clear(&e->held);
}

static void show(struct end *e, bool written, struct slice bytes)
{
    tls_connection_add(e->tap, written, bytes);
    tls_connection_take(e->tap, true, &e->seen[true]);
    tls_connection_take(e->tap, false, &e->seen[false]);
}

static void deliver(struct end *to, struct buf *records)
{
    size_t len = 0;
    show(to, false, buf_slice(records));
    (void)BIO_write(SSL_get_rbio(to->ssl), records->ptr, (int)records->len);
    while (SSL_read_ex(to->ssl, buf_reserve(&to->got, 1 << 14), 1 << 14, &len) == 1) {
        to->got.len += len;
    }
    buf_fini(records);
}

/* Returns false if that side has nothing to send. */
static bool carry_piece(struct pair *p, int side)
{
    static uint8_t bytes[1 << 20];
    struct end *to = &p->ends[1 - side];
    struct buf records = {.mem = to->got.mem};
    int len = BIO_read(SSL_get_wbio(p->ends[side].ssl), bytes, (int)p->piece);
    if (len <= 0) {
        return false;
    }
    show(&p->ends[side], true, slice_of(bytes, (size_t)len));
    tls_connection_edit(to->tap, slice_of(bytes, (size_t)len),
                        &(struct tls_editor){edit, flush, to}, &records);
    deliver(to, &records);
    return true;
}

static void carry(struct pair *p)
{
    while (carry_piece(p, CLIENT) || carry_piece(p, SERVER)) {
    }
}

static void shake_hands(struct pair *p)
{
    (void)SSL_do_handshake(p->ends[CLIENT].ssl);
    carry(p);
}

static void say(struct pair *p, int side, const char *text)
{
    assert_int_equal(SSL_write(p->ends[side].ssl, text, (int)strlen(text)), strlen(text));
    carry(p);
}

/* Checks what one side has sent and the other has received, by OpenSSL and by the taps. */
static void expect(struct pair *p, int side, const char *sent, const char *received)
{
    assert_string_equal(buf_cstr(&p->ends[side].seen[true]), sent);
    assert_string_equal(buf_cstr(&p->ends[1 - side].seen[false]), received);
    assert_string_equal(buf_cstr(&p->ends[1 - side].got), received);
}

static void converse(struct pair *p)
{
    shake_hands(p);
    say(p, CLIENT, "request");
    say(p, SERVER, "response");
    say(p, CLIENT, " again");
    expect(p, CLIENT, "request again", "request again");
    expect(p, SERVER, "response", "response");
    assert_true(tls_connection_is_established(p->ends[CLIENT].tap));
    assert_null(tls_connection_problem(p->ends[CLIENT].tap));
}

static void test_each_suite_is_read_however_the_bytes_are_split(void **state)
{
    static const size_t pieces[] = {1, 7, 100, 1 << 20};
    struct pair p;
    (void)state;
    for (size_t i = 0; i < COUNT(suites); i++) {
        pair_init(&p, suites[i].version, suites[i].name);
        for (size_t k = 0; k < COUNT(pieces); k++) {
            p.piece = pieces[k];
            pair_open(&p);
            converse(&p);
        }
        pair_fini(&p);
    }
}

static void test_a_resumed_session_is_read(void **state)
{
    struct pair p;
    (void)state;
    for (size_t i = 0; i < COUNT(suites); i++) {
        pair_init(&p, suites[i].version, suites[i].name);
        pair_open(&p);
        converse(&p);
        SSL_SESSION *session = SSL_get1_session(p.ends[CLIENT].ssl);
        pair_open(&p); /* another session lies in between */
        converse(&p);
        pair_open(&p);
        assert_int_equal(SSL_set_session(p.ends[CLIENT].ssl, session), 1);
        converse(&p);
        assert_true(SSL_session_reused(p.ends[SERVER].ssl));
        SSL_SESSION_free(session);
        pair_fini(&p);
    }
}

static void test_a_retried_hello_and_padded_records_are_read(void **state)
{
    struct pair p;
    (void)state;
    pair_init(&p, TLS1_3_VERSION, suites[0].name);
    assert_int_equal(SSL_CTX_set1_groups_list(p.contexts[SERVER], "P-384"), 1);
    assert_int_equal(SSL_CTX_set_block_padding(p.contexts[CLIENT], 256), 1);
    pair_open(&p);
    converse(&p);
    pair_fini(&p);
}

static void test_the_receiver_accepts_records_after_dropped_and_delayed_ones(void **state)
{
    struct pair p;
    (void)state;
    for (size_t i = 0; i < 2 * COUNT(suites); i++) {
        const int side = i % 2 == 0 ? CLIENT : SERVER;
        struct end *to = &p.ends[1 - side];
        pair_init(&p, suites[i / 2].version, suites[i / 2].name);
        pair_open(&p);
        shake_hands(&p);
        say(&p, side, "a");
        say(&p, side, "-b");
        say(&p, side, ">c");
        if (suites[i / 2].version == TLS1_3_VERSION) {
            assert_int_equal(SSL_key_update(p.ends[side].ssl, SSL_KEY_UPDATE_REQUESTED), 1);
        }
        say(&p, side, "d");
        struct buf records = {.mem = to->got.mem};
        tls_connection_insert(to->tap, buf_slice(&to->held), &records);
        buf_clear(&to->held);
        deliver(to, &records);
        say(&p, side, "e");
        say(&p, 1 - side, "back");
        say(&p, side, ">f");
        assert_int_equal(SSL_shutdown(p.ends[side].ssl), 0);
        carry(&p);
        expect(&p, side, "a-b>cde>f", "ad>ce>f");
        expect(&p, 1 - side, "back", "back");
        assert_int_equal(SSL_get_shutdown(to->ssl), SSL_RECEIVED_SHUTDOWN);
        pair_fini(&p);
    }
}

static void test_inserted_data_is_cut_into_records_of_the_allowed_size(void **state)
{
    static const uint8_t zeros[40000];
    struct pair p;
    (void)state;
    pair_init(&p, TLS1_3_VERSION, suites[0].name);
    pair_open(&p);
    shake_hands(&p);
    struct buf records = {.mem = mem_pool_mem(p.pool)};
    tls_connection_insert(p.ends[CLIENT].tap, slice_of(zeros, sizeof(zeros)), &records);
    deliver(&p.ends[CLIENT], &records);
    assert_int_equal(p.ends[CLIENT].got.len, sizeof(zeros));
    pair_fini(&p);
}

static void expect_unreadable(struct pair *p, const char *problem)
{
    pair_open(p);
    shake_hands(p);
    say(p, CLIENT, "-request");
    say(p, SERVER, "-response");
    assert_string_equal(tls_connection_problem(p->ends[CLIENT].tap), problem);
    assert_int_equal(p->ends[CLIENT].seen[true].len + p->ends[CLIENT].seen[false].len, 0);
    assert_string_equal(buf_cstr(&p->ends[SERVER].got), "-request");
    assert_string_equal(buf_cstr(&p->ends[CLIENT].got), "-response");
    pair_fini(p);
}

static void test_an_unreadable_connection_has_a_reason_and_still_works(void **state)
{
    struct pair p;
    (void)state;
    for (size_t i = 0; i < COUNT(suites); i++) {
        pair_init(&p, suites[i].version, suites[i].name);
        p.reveals_secrets = false;
        expect_unreadable(&p, "its secret could not be taken from the server");
    }
    pair_init(&p, TLS1_2_VERSION, "ECDHE-ECDSA-AES128-SHA");
    expect_unreadable(&p, "its cipher suite 0xc009 has neither AES-GCM nor ChaCha20-Poly1305");
}

static void test_a_rejected_client_is_not_established(void **state)
{
    struct pair p;
    (void)state;
    for (size_t i = 0; i < COUNT(suites); i++) {
        pair_init(&p, suites[i].version, suites[i].name);
        SSL_CTX_set_verify(p.contexts[SERVER], SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT,
                           NULL);
        pair_open(&p);
        shake_hands(&p);
        assert_false(tls_connection_is_established(p.ends[CLIENT].tap));
        assert_null(tls_connection_problem(p.ends[CLIENT].tap));
        pair_fini(&p);
    }
}

static void test_a_changed_record_is_not_taken_for_data(void **state)
{
    struct rng rng = rng_stream(1, "tls", 0);
    struct pair p;
    (void)state;
    for (size_t round = 0; round < 10 * COUNT(suites); round++) {
        uint8_t record[100];
        pair_init(&p, suites[round / 10].version, suites[round / 10].name);
        pair_open(&p);
        shake_hands(&p);
        assert_int_equal(SSL_write(p.ends[CLIENT].ssl, "request", 7), 7);
        size_t len = (size_t)BIO_read(SSL_get_wbio(p.ends[CLIENT].ssl), record, sizeof(record));
        record[rng_below(&rng, len)] ^= (uint8_t)(1 + rng_below(&rng, 255));
        show(&p.ends[CLIENT], true, slice_of(record, len));
        assert_int_equal(p.ends[CLIENT].seen[true].len, 0);
        pair_fini(&p);
    }
}

/* Lets the client of probes talk to a server that echoes its request, and returns its error. */
static int probe_server(struct pair *p, struct buf *response)
{
    SSL *server = p->ends[SERVER].ssl;
    struct buf out = {.mem = response->mem};
    struct tls_client *client = tls_client_new(out.mem, 1, slice_str("request"), &out);
    uint8_t bytes[16];
    int err = 0;
    while (err == 0 && out.len > 0) {
        BIO_write(SSL_get_rbio(server), out.ptr, (int)out.len);
        buf_clear(&out);
        const int len = SSL_read(server, bytes, sizeof(bytes));
        if (len > 0) {
            SSL_write(server, bytes, len);
            SSL_shutdown(server);
        }
        while (err == 0 && BIO_read(SSL_get_wbio(server), bytes, 1) == 1) {
            err = tls_client_receive(client, slice_of(bytes, 1), &out, response);
        }
    }
    tls_client_free(client);
    return err;
}

static void test_the_client_of_probes_is_served_unless_it_needs_a_certificate(void **state)
{
    static const int modes[] = {SSL_VERIFY_NONE, SSL_VERIFY_PEER,
                                SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT};
    (void)state;
    for (size_t i = 0; i < COUNT(suites) * COUNT(modes); i++) {
        const int version = suites[i / COUNT(modes)].version;
        const char *suite = suites[i / COUNT(modes)].name;
        const int mode = modes[i % COUNT(modes)];
        const bool is_refused = (mode & SSL_VERIFY_FAIL_IF_NO_PEER_CERT) != 0;
        struct pair p;
        pair_init(&p, version, suite);
        limit_to_suite(p.contexts[SERVER], version, suite);
        SSL_CTX_set_verify(p.contexts[SERVER], mode, NULL);
        pair_open(&p);
        struct buf *response = &p.ends[CLIENT].got;
        assert_int_equal(probe_server(&p, response), is_refused ? ERR_TLS_REFUSED : ERR_EOF);
        assert_string_equal(buf_cstr(response), is_refused ? "" : "request");
        pair_fini(&p);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_each_suite_is_read_however_the_bytes_are_split),
        cmocka_unit_test(test_a_resumed_session_is_read),
        cmocka_unit_test(test_a_retried_hello_and_padded_records_are_read),
        cmocka_unit_test(test_the_receiver_accepts_records_after_dropped_and_delayed_ones),
        cmocka_unit_test(test_inserted_data_is_cut_into_records_of_the_allowed_size),
        cmocka_unit_test(test_an_unreadable_connection_has_a_reason_and_still_works),
        cmocka_unit_test(test_a_rejected_client_is_not_established),
        cmocka_unit_test(test_a_changed_record_is_not_taken_for_data),
        cmocka_unit_test(test_the_client_of_probes_is_served_unless_it_needs_a_certificate),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
