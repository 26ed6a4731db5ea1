/* Signatures of the simulated world: a hash of the text and of the name of the key's file. */
#include "base/fmt.h"
#include "base/hash.h"
#include "impl.h"

struct env_signer {
    uint64_t key;
};

int sim_signer_new(struct env *env, const struct env_signer_options *options,
                   struct env_signer **signer, char *why, size_t why_size)
{
    struct process *process = env_enter(env);
    const char *file = options->private_file;
    if (file == NULL || *file == '\0') {
        fmt(why, why_size, "no key is given for %s", options->method);
        return ERR_NOT_FOUND;
    }
    struct env_signer *made = mem_zalloc(process->world->mem, 1, sizeof(*made));
    made->key = hash64(file, strlen(file), 0);
    process->signer = made;
    *signer = made;
    return 0;
}

void signer_drop(struct process *process)
{
    mem_free(process->world->mem, process->signer);
    process->signer = NULL;
}

int sim_sign(struct env *env, const struct env_signer *signer, struct slice text,
             struct buf *signature)
{
    (void)env_enter(env);
    buf_add_u64(signature, hash64(text.ptr, text.len, signer->key));
    return 0;
}

bool sim_verify(struct env *env, const struct env_signer *signer, struct slice text,
                struct slice signature)
{
    (void)env_enter(env);
    return signature.len == 8 && load_u64(signature.ptr) == hash64(text.ptr, text.len, signer->key);
}
