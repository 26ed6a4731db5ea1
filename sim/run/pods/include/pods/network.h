/* The addresses and names of pods. */
#ifndef PODS_NETWORK_H
#define PODS_NETWORK_H

#include "pods/pods.h"

/* Lets DNS show the pods that exist. */
void pods_publish(struct timeline *t);

#endif
