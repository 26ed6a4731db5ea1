/* RSA keys that follow from a seed. OpenSSL only generates them from its own random numbers. */
#include "certificates/certificates.h"

#include <openssl/core_names.h>
#include <openssl/param_build.h>
#include <openssl/pem.h>

#include "base/assert.h"
#include "base/macros.h"

#define PRIME_BYTES 64 /* for the shortest key that Go accepts, which is the quickest to find */
#define EXPONENT    65537

/* No call of OpenSSL in this file depends on outside input. It fails only without memory. */
static void must(bool succeeded)
{
    ASSERT(succeeded);
}

/* Sets `prime` to the first suitable one after a random number. */
static void find_prime(struct rng *rng, BIGNUM *prime, BN_CTX *numbers)
{
    uint8_t bytes[PRIME_BYTES];
    for (size_t i = 0; i < PRIME_BYTES; i++) {
        bytes[i] = (uint8_t)rng_u64(rng);
    }
    bytes[0] |= 0xc0; /* so that the product of two has the full length */
    bytes[PRIME_BYTES - 1] |= 1;
    must(BN_bin2bn(bytes, PRIME_BYTES, prime) != NULL);
    while (BN_mod_word(prime, EXPONENT) == 1 || BN_check_prime(prime, numbers, NULL) != 1) {
        must(BN_add_word(prime, 2) == 1);
    }
}

/* The names are those of RFC 8017, 3.2. */
static OSSL_PARAM *parameters_of(struct rng rng, BN_CTX *numbers)
{
    enum {
        N,
        E,
        D,
        P,
        Q,
        DP,
        DQ,
        Q_INV,
        P_LESS_1,
        Q_LESS_1,
        TOTIENT,
        NUMBERS
    };
    static const char *const names[] = {
        [N] = OSSL_PKEY_PARAM_RSA_N,          [E] = OSSL_PKEY_PARAM_RSA_E,
        [D] = OSSL_PKEY_PARAM_RSA_D,          [P] = OSSL_PKEY_PARAM_RSA_FACTOR1,
        [Q] = OSSL_PKEY_PARAM_RSA_FACTOR2,    [DP] = OSSL_PKEY_PARAM_RSA_EXPONENT1,
        [DQ] = OSSL_PKEY_PARAM_RSA_EXPONENT2, [Q_INV] = OSSL_PKEY_PARAM_RSA_COEFFICIENT1};
    OSSL_PARAM_BLD *builder = OSSL_PARAM_BLD_new();
    BIGNUM *n[NUMBERS];
    BN_CTX_start(numbers);
    for (size_t i = 0; i < NUMBERS; i++) {
        n[i] = BN_CTX_get(numbers);
        must(n[i] != NULL);
    }
    find_prime(&rng, n[P], numbers);
    find_prime(&rng, n[Q], numbers);
    must(builder != NULL && BN_set_word(n[E], EXPONENT) && BN_mul(n[N], n[P], n[Q], numbers) &&
         BN_sub(n[P_LESS_1], n[P], BN_value_one()) && BN_sub(n[Q_LESS_1], n[Q], BN_value_one()) &&
         BN_mul(n[TOTIENT], n[P_LESS_1], n[Q_LESS_1], numbers) &&
         BN_mod_inverse(n[D], n[E], n[TOTIENT], numbers) != NULL &&
         BN_nnmod(n[DP], n[D], n[P_LESS_1], numbers) &&
         BN_nnmod(n[DQ], n[D], n[Q_LESS_1], numbers) &&
         BN_mod_inverse(n[Q_INV], n[Q], n[P], numbers) != NULL);
    for (size_t i = 0; i < COUNT(names); i++) {
        must(OSSL_PARAM_BLD_push_BN(builder, names[i], n[i]) == 1);
    }
    OSSL_PARAM *parameters = OSSL_PARAM_BLD_to_param(builder);
    OSSL_PARAM_BLD_free(builder);
    BN_CTX_end(numbers);
    return parameters;
}

void rsa_key_write(const struct key_owner *owner, struct buf *out)
{
    BN_CTX *numbers = BN_CTX_new();
    EVP_PKEY_CTX *maker = EVP_PKEY_CTX_new_from_name(NULL, "RSA", NULL);
    BIO *text = BIO_new(BIO_s_mem());
    EVP_PKEY *pair = NULL;
    char *pem = NULL;
    must(numbers != NULL && maker != NULL && text != NULL);
    OSSL_PARAM *parameters = parameters_of(owner->secret, numbers);
    must(parameters != NULL && EVP_PKEY_fromdata_init(maker) == 1 &&
         EVP_PKEY_fromdata(maker, &pair, EVP_PKEY_KEYPAIR, parameters) == 1 &&
         PEM_write_bio_PrivateKey(text, pair, NULL, NULL, 0, NULL, NULL) == 1);
    long len = BIO_get_mem_data(text, &pem);
    buf_add_slice(out, slice_of(pem, (size_t)len));
    BIO_free(text);
    EVP_PKEY_free(pair);
    OSSL_PARAM_free(parameters);
    EVP_PKEY_CTX_free(maker);
    BN_CTX_free(numbers);
}
