/* Forged chunks of RangeStream, in complete streams and in those that end early. */
#include "limit.h"

#define KEYS(list) "'kvs':[" list "]"
#define A2         KV(A, 2, 2, 1)
#define B3         KV(B, 3, 3, 1)
#define CHUNKS     "answer: stream-chunks"
#define PARTIAL    "linearizability: partial-stream"
#define ERROR      "linearizability: wrong-error"

static void put_both(void)
{
    ok(METHOD_PUT, A, 2, "");
    ok(METHOD_PUT, B, 3, "");
}

static void stream_both(const char *request)
{
    put_both();
    ask(METHOD_RANGE_STREAM, request);
}

LIMIT(chunks_omit_no_key, "linearizability: wrong-value")
{
    stream_both(ALL);
    chunk(0, wrong ? "" : KEYS(A2));
    chunk(3, KEYS(B3) ",'count':2");
    end_stream(0);
}

LIMIT(chunks_repeat_no_key, "linearizability: wrong-value")
{
    stream_both(ALL);
    chunk(0, wrong ? KEYS(A2 "," B3) : KEYS(A2));
    chunk(3, KEYS(B3) ",'count':2");
    end_stream(0);
}

LIMIT(chunks_have_one_revision, "linearizability: wrong-value")
{
    stream_both(ALL);
    chunk(0, KEYS(A2));
    ok(METHOD_PUT, B, 4, "");
    chunk(0, wrong ? KEYS(KV(B, 3, 4, 2)) : KEYS(B3));
    chunk(3, "'count':2");
    end_stream(0);
}

LIMIT(a_stream_is_linearizable, "linearizability: stale-read")
{
    stream_both(ALL);
    chunk(0, wrong ? KEYS(A2) : KEYS(A2 "," B3));
    chunk(wrong ? 2 : 3, wrong ? "'count':1" : "'count':2");
    end_stream(0);
}

SHOWN(only_the_last_chunk_has_a_header, CHUNKS, BROKEN(RULE_STREAM_CHUNKS))
{
    stream_both(ALL);
    chunk(wrong ? 3 : 0, KEYS(A2));
    chunk(3, KEYS(B3) ",'count':2");
    end_stream(0);
}

LIMIT(only_the_last_chunk_has_a_count, CHUNKS)
{
    stream_both(ALL);
    chunk(0, wrong ? KEYS(A2) ",'count':2" : KEYS(A2));
    chunk(3, KEYS(B3) ",'count':2");
    end_stream(0);
}

LIMIT(only_the_last_chunk_has_more, CHUNKS)
{
    stream_both(ALL);
    chunk(0, wrong ? KEYS(A2) ",'more':true" : KEYS(A2));
}

LIMIT(success_needs_the_last_chunk, CHUNKS)
{
    stream_both(ALL);
    chunk(0, KEYS(A2));
    end_stream(wrong ? 0 : ERR_ETCD_STOPPED);
}

LIMIT(a_malformed_chunk_is_rejected, CHUNKS)
{
    stream_both(ALL);
    report(METHOD_RANGE_STREAM, CLIENT_MESSAGE_IN, slice_of(wrong ? "\n\7" : "\n\0", 2), 0);
}

LIMIT(only_a_later_compaction_ends_a_stream, ERROR)
{
    stream_both(ALL);
    chunk(0, KEYS(A2));
    ok(METHOD_PUT, B, 4, "");
    ok(METHOD_COMPACT, wrong ? "'revision':3" : "'revision':4", 4, "");
    end_stream(ERR_ETCD_COMPACTED);
}

SHOWN(a_partial_stream_omits_no_key, PARTIAL, BROKEN(RULE_PARTIAL_STREAM))
{
    stream_both(ALL);
    chunk(0, wrong ? KEYS(B3) : KEYS(A2));
}

LIMIT(a_partial_stream_repeats_no_key, PARTIAL)
{
    stream_both(ALL);
    chunk(0, KEYS(A2));
    chunk(0, wrong ? KEYS(A2) : KEYS(B3));
}

LIMIT(a_partial_stream_keeps_its_limit, PARTIAL)
{
    stream_both(wrong ? ALL ",'limit':1" : ALL ",'limit':2");
    chunk(0, KEYS(A2 "," B3));
}

LIMIT(a_partial_stream_has_the_written_value, PARTIAL)
{
    stream_both(ALL);
    chunk(0, wrong ? KEYS(KV(A ",'value':'xxxx'", 2, 2, 1)) : KEYS(A2));
}

LIMIT(a_partial_stream_has_one_revision, PARTIAL)
{
    stream_both(ALL);
    ok(METHOD_PUT, A, 4, "");
    ok(METHOD_PUT, B, 5, "");
    chunk(0, wrong ? KEYS(A2) : KEYS(KV(A, 2, 4, 2)));
    chunk(0, KEYS(KV(B, 3, 5, 2)));
}

LIMIT(only_a_serializable_partial_stream_is_stale, PARTIAL)
{
    put_both();
    ok(METHOD_PUT, A, 4, "");
    ask(METHOD_RANGE_STREAM, wrong ? ALL : ALL ",'serializable':true");
    chunk(0, KEYS(A2));
}

LIMIT(a_partial_stream_has_the_requested_revision, PARTIAL)
{
    stream_both(wrong ? ALL ",'revision':2" : ALL ",'revision':3");
    chunk(0, KEYS(A2 "," B3));
}

LIMIT(a_partial_stream_has_no_compacted_revision, ERROR)
{
    put_both();
    ok(METHOD_COMPACT, wrong ? "'revision':3" : "'revision':2", 3, "");
    ask(METHOD_RANGE_STREAM, ALL ",'revision':2");
    chunk(0, KEYS(A2));
}

LIMIT(a_partial_stream_may_show_an_unanswered_put, PARTIAL)
{
    stream_both(ALL);
    ask(METHOD_PUT, wrong ? A ",'value':'yyyy'" : A ",'value':'xxxx'");
    chunk(0, KEYS(KV(A ",'value':'xxxx'", 2, 4, 2)));
}

LIMIT(a_partial_stream_may_show_an_unanswered_deletion, PARTIAL)
{
    stream_both(ALL);
    ask(METHOD_DELETE_RANGE, wrong ? B : A);
    chunk(0, KEYS(B3));
}

LIMIT(a_partial_stream_needs_a_permission, "auth: permitted")
{
    put_both();
    ok(METHOD_USER_ADD, "'name':'root','password':'p'", 3, "");
    ok(METHOD_USER_GRANT_ROLE, "'user':'root','role':'root'", 3, "");
    ok(METHOD_AUTH_ENABLE, "", 3, "");
    ask(METHOD_RANGE_STREAM, ALL);
    if (wrong) {
        chunk(0, KEYS(A2));
    }
    end_stream(ERR_ETCD_USER_EMPTY);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_chunks_omit_no_key),
        cmocka_unit_test(test_chunks_repeat_no_key),
        cmocka_unit_test(test_chunks_have_one_revision),
        cmocka_unit_test(test_a_stream_is_linearizable),
        cmocka_unit_test(test_only_the_last_chunk_has_a_header),
        cmocka_unit_test(test_only_the_last_chunk_has_a_count),
        cmocka_unit_test(test_only_the_last_chunk_has_more),
        cmocka_unit_test(test_success_needs_the_last_chunk),
        cmocka_unit_test(test_a_malformed_chunk_is_rejected),
        cmocka_unit_test(test_only_a_later_compaction_ends_a_stream),
        cmocka_unit_test(test_a_partial_stream_omits_no_key),
        cmocka_unit_test(test_a_partial_stream_repeats_no_key),
        cmocka_unit_test(test_a_partial_stream_keeps_its_limit),
        cmocka_unit_test(test_a_partial_stream_has_the_written_value),
        cmocka_unit_test(test_a_partial_stream_has_one_revision),
        cmocka_unit_test(test_only_a_serializable_partial_stream_is_stale),
        cmocka_unit_test(test_a_partial_stream_has_the_requested_revision),
        cmocka_unit_test(test_a_partial_stream_has_no_compacted_revision),
        cmocka_unit_test(test_a_partial_stream_may_show_an_unanswered_put),
        cmocka_unit_test(test_a_partial_stream_may_show_an_unanswered_deletion),
        cmocka_unit_test(test_a_partial_stream_needs_a_permission),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
