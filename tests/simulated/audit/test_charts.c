/* The rule about the parts of a manifest that are not simulated. */
#define _DEFAULT_SOURCE
#include "manifest/chart.h"
#include "on_etcd.h"

static const char manifest[] =
    "{apiVersion: batch/v1, kind: Job, metadata: {name: setup}}\n"
    "---\n"
    "apiVersion: apps/v1\n"
    "kind: StatefulSet\n"
    "metadata: {name: etcd}\n"
    "spec:\n"
    "  serviceName: etcd\n"
    "  selector: {matchLabels: {app: etcd}}\n"
    "  template:\n"
    "    metadata: {labels: {app: etcd}}\n"
    "    spec: {containers: [{name: etcd, image: etcd, command: [etcd]}]}\n";

static void test_a_job_makes_the_run_undecided(void **state)
{
    struct fixture f;
    struct run_options options = run_options_default(1);
    struct mem_pool *pool = mem_pool_new(UINT64_MAX, -1);
    struct manifest_source file = {"m.yaml", slice_str(manifest)};
    struct chart_error error;
    (void)state;
    setup(&f, HEAD "pods: {}\nmembers: [etcd-0]\nuntil: 1s\n", false);
    options.target = find_target(&f, "sim:etcd");
    options.apps.member.manifests = (struct text_list){&file.name, 1};
    const struct chart_options given = {
        .apps = options.apps, .target = options.target, .files = {.items = &file, .count = 1}};
    struct chart *chart = chart_open(&given, mem_pool_mem(pool), &error);
    assert_non_null(chart);
    chart_prepare(chart, f.s);
    options.apps.member.chart = chart;
    run_free(f.run);
    f.run = run_new(f.s, &options);
    go(&f);
    assert_failure(&f, "pod/manifest/install", "setup");
    BROKEN(RULE_POD_MANIFEST);
    teardown(&f);
    mem_pool_free(pool);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_a_job_makes_the_run_undecided)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
