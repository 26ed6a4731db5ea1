#include "feature.h"

#include "node.h"

static const struct feature *const features[] = {
#define X(name) &feature_##name,
    FEATURES(X)
#undef X
};

void features_init(struct server *server)
{
    for (size_t i = 0; i < FEATURE_COUNT; i++) {
        if (features[i]->state_bytes > 0) {
            server->features[i] = mem_zalloc(server->env->mem, 1, features[i]->state_bytes);
        }
        if (features[i]->init != NULL) {
            features[i]->init(server);
        }
    }
}

void features_fini(struct server *server)
{
    for (size_t i = 0; i < FEATURE_COUNT; i++) {
        if (features[i]->fini != NULL) {
            features[i]->fini(server);
        }
    }
    for (size_t i = 0; i < FEATURE_COUNT; i++) {
        mem_free(server->env->mem, server->features[i]);
    }
}

void features_turn(struct server *server)
{
    bool applied = server->applied_in_turn;
    server->applied_in_turn = false;
    for (size_t i = 0; i < FEATURE_COUNT; i++) {
        if (applied && features[i]->applied != NULL) {
            features[i]->applied(server);
        }
        if (features[i]->turn != NULL) {
            features[i]->turn(server);
        }
    }
}

void features_leader_changed(struct server *server)
{
    for (size_t i = 0; i < FEATURE_COUNT; i++) {
        if (features[i]->leader_changed != NULL) {
            features[i]->leader_changed(server);
        }
    }
}

void features_replacing(struct server *server)
{
    for (size_t i = 0; i < FEATURE_COUNT; i++) {
        if (features[i]->replacing != NULL) {
            features[i]->replacing(server);
        }
    }
}

void features_stop(struct server *server)
{
    for (size_t i = 0; i < FEATURE_COUNT; i++) {
        if (features[i]->stop != NULL) {
            features[i]->stop(server);
        }
    }
}
