/* Copies etcd with one function broken, to prove that a check finds the fault from the outside. */
#ifndef TESTS_SUPPORT_BROKEN_ETCD_H
#define TESTS_SUPPORT_BROKEN_ETCD_H

enum breakage {
    FUNCTION_HANGS,
    FUNCTION_DOES_NOTHING, /* it returns at once, with a nil error if it has that one result */
    FUNCTION_DENIES_ONCE   /* it returns true, except at the 12th call of each process */
};

/* `function` is a name such as "v3rpc.(*kvServer).Txn". Fails the test if there is none. */
void broken_etcd_write(const char *etcd, const char *function, enum breakage how, const char *path);

#endif
