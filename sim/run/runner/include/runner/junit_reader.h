/* Reads the test cases of a JUnit file, as pytest, Go's tools, Jest, Maven, Gradle, nextest,
 * GoogleTest and CTest write it. The file is not trusted. The cases have $NAME for each secret. */
#ifndef RUNNER_JUNIT_READER_H
#define RUNNER_JUNIT_READER_H

#include "base/array.h"
#include "base/err.h"
#include "base/slice.h"

#define JUNIT_CASES_MAX      50000
#define JUNIT_OTHER_ENCODING "it is neither in UTF-8 nor in UTF-16 with a byte order mark"

/* In ascending order of importance. */
enum case_outcome {
    CASE_SKIPPED,
    CASE_PASSED,
    CASE_FAILED /* it has a failure or an error */
};

struct junit_case {
    size_t suite;      /* the cases of one testsuite element have the same number */
    const char *class; /* its classname, or else the name of its testsuite */
    const char *name;
    enum case_outcome outcome;
    int64_t time_ns;
    const char *message; /* "" if it has not failed and was not skipped, like the text */
    const char *text;    /* of a long one, the beginning and the end */
};

struct junit_cases {
    ARRAY(struct junit_case) list;
    size_t suites;
    struct mem *mem; /* a pool; nothing in it is freed */
};

/* True if the file begins like text in UTF-32 or in UTF-16 without a byte order mark, which
 * junit_read refuses. */
bool junit_has_other_encoding(struct slice xml, struct mem *mem);
/* Appends the cases of a file; none if its root is neither testsuites nor testsuite. Returns
 * ERR_FORMAT, with the reason in `why` and without any of its cases, if it is malformed or exceeds
 * a limit. */
int junit_read(struct slice xml, struct junit_cases *cases, struct buf *why) MUST_CHECK;

#endif
