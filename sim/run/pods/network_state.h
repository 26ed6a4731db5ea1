/* What the files behind pods/network.h share. */
#ifndef PODS_NETWORK_STATE_H
#define PODS_NETWORK_STATE_H

#include "cluster/pod_names.h"
#include "platform/pod_network.h"
#include "pods/network.h"

#define API_SERVER_ADDRESS "10.96.0.1"

struct pod_network {
    struct timeline *t;
    const struct pod_network_ops *ops;
    bool has_chart;
    /* These three are NULL if the domain of the scenario is not of the form SERVICE.NS.svc.DOMAIN.
     */
    const char *namespace_name;
    const char *cluster_domain;
    const char *search;
    struct pod_names names[SCENARIO_MEMBERS_MAX];
    unsigned addresses_used[SCENARIO_MEMBERS_MAX];
    bool is_published[SCENARIO_MEMBERS_MAX]; /* the pod has existed with its present address */
    ARRAY(struct cluster_ip) cluster_ips;
    unsigned cluster_ips_used;
    ARRAY(struct service_use *) uses;
    ARRAY(const char *) records; /* the names that are in DNS */
};

/* network.c */
/* Returns a text that lives as long as the run. Equal texts share their memory. */
const char *network_text(struct pod_network *network, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
/* Returns NAME.NAMESPACE.svc.DOMAIN. */
const char *network_service_domain(struct pod_network *network, const char *name);
const char *network_pod_name(struct pod_network *network, const struct pod *pod);

/* services.c */
/* Gives new Services their addresses, and leads their ports to the present endpoints. */
void services_publish(struct pod_network *network);
/* For a present Service that is not headless. */
const char *service_address(struct pod_network *network, const struct manifest_service *service);
/* True if the pod is a ready endpoint of the Service. */
bool service_has_endpoint(const struct manifest_service *service, const struct pod *pod);

/* names.c */
void names_publish(struct pod_network *network);

#endif
