/* The text of signed tokens (JWT, RFC 7519), and which texts are refused. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "auth/jwt.h"
#include "base/mem.h"

static struct mem_pool *pool;
static struct buf token;
static struct buf signature;
static struct buf name;

static int setup(void **state)
{
    (void)state;
    pool = mem_pool_new(1 << 20, 0xaa);
    buf_init(&token, mem_pool_mem(pool));
    buf_init(&signature, mem_pool_mem(pool));
    buf_init(&name, mem_pool_mem(pool));
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    buf_fini(&token);
    buf_fini(&signature);
    buf_fini(&name);
    mem_pool_free(pool);
    return 0;
}

static void test_a_token_has_the_claims_it_was_made_with(void **state)
{
    const struct jwt_claims claims = {slice_str("a\"b\\\xc3\xa9"), UINT64_MAX, 1798039933, 0};
    struct jwt_claims got;
    struct slice signed_part;
    (void)state;
    jwt_begin(&token, "ES256", &claims);
    size_t len = token.len;
    jwt_end(&token, slice_str("\xff\xfe\x01"));
    assert_int_equal(jwt_read(buf_slice(&token), "ES256", &signed_part, &signature), 0);
    assert_int_equal(signed_part.len, len);
    assert_true(slice_eq_str(buf_slice(&signature), "\xff\xfe\x01"));
    assert_int_equal(jwt_claims(signed_part, &got, &name), 0);
    assert_true(slice_eq(got.user, claims.user));
    assert_true(got.revision == claims.revision);
    assert_true(got.expiry_s == claims.expiry_s);
}

/* {"alg":"RS256","typ":"JWT"}.{"exp":1798039933,"revision":4,"username":"root"} */
#define HEAD "eyJhbGciOiJSUzI1NiIsInR5cCI6IkpXVCJ9"
#define BODY "eyJleHAiOjE3OTgwMzk5MzMsInJldmlzaW9uIjo0LCJ1c2VybmFtZSI6InJvb3QifQ"

static void test_the_text_is_that_of_etcd(void **state)
{
    const struct jwt_claims claims = {slice_str("root"), 4, 1798039933, 0};
    (void)state;
    jwt_begin(&token, "RS256", &claims);
    assert_true(slice_eq_str(buf_slice(&token), HEAD "." BODY));
}

static void test_malformed_tokens_are_refused(void **state)
{
    static const char *const texts[] = {
        "",
        ".",
        "..",
        HEAD,
        HEAD "." BODY,
        HEAD "." BODY ".",
        HEAD "." BODY ".AAAA.AAAA",
        HEAD "." BODY ".A",
        HEAD "." BODY ".AA==",
        HEAD "." BODY ".A+/A",
        HEAD "=." BODY ".AAAA",
        "." BODY ".AAAA",
        "e30." BODY ".AAAA",                                   /* {} */
        "eyJhbGciOjF9." BODY ".AAAA",                          /* {"alg":1} */
        "eyJhbGciOiJIUzI1NiIsInR5cCI6IkpXVCJ9." BODY ".AAAA",  /* {"alg":"HS256","typ":"JWT"} */
        "eyJhbGciOiJub25lIn0." BODY ".AAAA",                   /* {"alg":"none"} */
        "eyJhbGciOiJSUzI1NiIsInR5cCI6IkpXVCJ9fQ." BODY ".AAAA" /* {…}} */
    };
    (void)state;
    for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++) {
        struct slice signed_part;
        assert_int_equal(jwt_read(slice_str(texts[i]), "RS256", &signed_part, &signature),
                         ERR_PROTO);
    }
}

static void test_malformed_claims_are_refused(void **state)
{
    static const char *const texts[] = {
        ".",
        ".e30",                                                  /* {} */
        ".W10",                                                  /* [] */
        ".eyJleHAiOjEsInJldmlzaW9uIjo0fQ",                       /* no user */
        ".eyJleHAiOjEsInVzZXJuYW1lIjoicm9vdCJ9",                 /* no revision */
        ".eyJyZXZpc2lvbiI6LTEsInVzZXJuYW1lIjoicm9vdCJ9",         /* revision -1 */
        ".eyJyZXZpc2lvbiI6MSwidXNlcm5hbWUiOlsicm9vdCJdfQ",       /* a list of users */
        ".eyJyZXZpc2lvbiI6MSwidXNlcm5hbWUiOiJhIiwidXNlcm5hbWUi", /* the JSON text ends too early */
    };
    (void)state;
    for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++) {
        struct jwt_claims claims;
        assert_int_equal(jwt_claims(slice_str(texts[i]), &claims, &name), ERR_PROTO);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
        TEST(test_a_token_has_the_claims_it_was_made_with),
        TEST(test_the_text_is_that_of_etcd),
        TEST(test_malformed_tokens_are_refused),
        TEST(test_malformed_claims_are_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
