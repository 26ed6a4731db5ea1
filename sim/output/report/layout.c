/* Lays out the figure from top to bottom: applications, members, voters, availability, clients,
 * then faults, commands and violations. */
#include "base/text.h"
#include "chart.h"

#define LANE_HEIGHT    18
#define LANE_PITCH     24
#define BAND_HEIGHT    15
#define BAND_PITCH     16
#define CLIENT_HEIGHT  34
#define CLIENT_PITCH   42
#define MARK_PITCH     19
#define HEADING_HEIGHT 24
#define ABOVE_FIGURE   (-100) /* where gnuplot clips the lines of the voters, if there are none */
#define HOLDERS_MAX    16

void chart_put(struct buf *block, int64_t x, int64_t y, const char *text)
{
    buf_printf(block, "%lld\t%lld\t", (long long)x, (long long)y);
    text_field(block, *text != '\0' ? text : " ");
    buf_add_u8(block, '\n');
}

static void put_box(struct buf *block, int64_t from_ns, int64_t to_ns, int64_t y, int64_t height,
                    const char *style)
{
    text_seconds(block, from_ns);
    buf_add_u8(block, '\t');
    text_seconds(block, to_ns);
    buf_printf(block, "\t%lld\t%lld\t", (long long)y, (long long)height);
    text_field(block, style);
    buf_add_u8(block, '\n');
}

/* Puts a text into the middle of a box. Returns false if the box is too narrow. */
static bool put_inside(struct layout *f, int64_t from_ns, int64_t to_ns, int64_t y,
                       const char *style, const char *text)
{
    from_ns = from_ns < f->r->from_ns ? f->r->from_ns : from_ns;
    int64_t width = chart_x(f->r, to_ns) - chart_x(f->r, from_ns);
    if (text_width(text, FONT_SMALL) + 6 > width) {
        return false;
    }
    text_seconds(&f->inside, from_ns + (to_ns - from_ns) / 2);
    buf_printf(&f->inside, "\t%lld\t", (long long)y);
    text_field(&f->inside, style);
    buf_add_u8(&f->inside, '\t');
    text_field(&f->inside, text);
    buf_add_u8(&f->inside, '\n');
    return true;
}

static void heading(struct layout *f, const char *text)
{
    chart_put(&f->headings, 16, f->y + HEADING_HEIGHT / 2 - 2, text);
    f->y += HEADING_HEIGHT;
}

static void lane_text(struct layout *f, const struct lane_span *s, int64_t middle)
{
    const char *words =
        lane_label(s, chart_x(f->r, s->to_ns) - chart_x(f->r, s->from_ns), f->r->mem);
    if (words != NULL) {
        (void)put_inside(f, s->from_ns, s->to_ns, middle, lane_state_name(s->state), words);
    }
}

/* Draws the boxes of one member's states. The first call, with `common`, draws the states running,
 * follower and learner. The second draws all other states over them: these are short and rare, and
 * get a width that can be seen. */
static void lane_boxes(struct layout *f, const struct lane *lane, bool common)
{
    for (size_t k = 0; k < lane->spans.count; k++) {
        struct lane_span s = lane->spans.items[k];
        bool is_common =
            s.state == LANE_RUNNING || s.state == LANE_FOLLOWER || s.state == LANE_LEARNER;
        if (is_common != common) {
            continue;
        }
        /* Adjacent spans that differ only in their term become one box. */
        while (k + 1 < lane->spans.count && lane->spans.items[k + 1].state == s.state &&
               s.state != LANE_LEADER) {
            s.to_ns = lane->spans.items[++k].to_ns;
        }
        put_box(&f->lanes, s.from_ns, s.to_ns, f->y, LANE_HEIGHT, lane_state_name(s.state));
        if (s.state == LANE_NEVER) {
            put_box(&f->hollow, s.from_ns, s.to_ns, f->y, LANE_HEIGHT, lane_state_name(s.state));
        }
        lane_text(f, &s, f->y + LANE_HEIGHT / 2);
    }
}

static void lay_lanes(struct layout *f)
{
    heading(f, "Members");
    for (size_t i = 0; i < f->r->lanes.count; i++) {
        const struct lane *lane = &f->r->lanes.items[i];
        chart_put(&f->names, CHART_LEFT - 10, f->y + LANE_HEIGHT / 2,
                  text_fit_name(f->r->mem, lane->name, FONT_SIZE, CHART_LEFT - 30));
        lane_boxes(f, lane, true);
        lane_boxes(f, lane, false);
        f->y += LANE_PITCH;
    }
}

static const char *band_words(const char *state)
{
    return strcmp(state, "failed") == 0 ? "not served"
           : strcmp(state, "late") == 0 ? "served late"
                                        : state;
}

static void lay_band(struct layout *f, const struct band *band)
{
    static const char *const rare[] = {"failed", "cannot", "electing"};
    for (int pass = 0; pass < 2; pass++) {
        for (size_t i = 0; i < band->spans.count; i++) {
            const struct band_span *s = &band->spans.items[i];
            bool is_rare = strcmp(s->state, rare[0]) == 0 || strcmp(s->state, rare[1]) == 0 ||
                           strcmp(s->state, rare[2]) == 0;
            if (is_rare != (pass == 1) || s->to_ns <= f->r->from_ns) {
                continue;
            }
            put_box(&f->lanes, s->from_ns, s->to_ns, f->y, BAND_HEIGHT, s->state);
            int64_t y = f->y + BAND_HEIGHT / 2;
            if (s->words == NULL || !put_inside(f, s->from_ns, s->to_ns, y, s->state, s->words)) {
                (void)put_inside(f, s->from_ns, s->to_ns, y, s->state, band_words(s->state));
            }
        }
    }
    chart_put(&f->small, CHART_LEFT - 10, f->y + BAND_HEIGHT / 2,
              text_fit_name(f->r->mem, band->source, FONT_SMALL, CHART_LEFT - 30));
    f->y += BAND_PITCH;
}

static void lay_instances(struct layout *f)
{
    if (f->r->instances.count > 0) {
        heading(f, "Applications");
    }
    for (size_t i = 0; i < f->r->instances.count; i++) {
        const struct lane *lane = &f->r->instances.items[i];
        chart_put(&f->names, CHART_LEFT - 10, f->y + LANE_HEIGHT / 2,
                  text_fit_name(f->r->mem, lane->name, FONT_SIZE, CHART_LEFT - 30));
        /* Other states are drawn over "ready", because short ones get a width that can be seen. */
        size_t count = lane->spans.count;
        for (size_t n = 0; n < 2 * count; n++) {
            const struct lane_span *s = &lane->spans.items[n < count ? n : n - count];
            const char *style = s->state == LANE_FOLLOWER ? "ready" : lane_state_name(s->state);
            if ((s->state == LANE_FOLLOWER) == (n < count) && s->to_ns > s->from_ns) {
                put_box(&f->lanes, s->from_ns, s->to_ns, f->y, LANE_HEIGHT, style);
                (void)put_inside(f, s->from_ns, s->to_ns, f->y + LANE_HEIGHT / 2, style,
                                 s->state == LANE_NEVER ? "never started" : style);
            }
        }
        f->y += LANE_HEIGHT + 1;
        for (size_t k = 0; k < f->r->instance_bands.count; k++) {
            if (strcmp(f->r->instance_bands.items[k].service, lane->name) == 0) {
                lay_band(f, &f->r->instance_bands.items[k]);
            }
        }
        f->y += LANE_PITCH - LANE_HEIGHT - 1;
    }
}

/* Each client that ever held something has a lane, so that gaps and overlaps can be seen. */
static void lay_holders(struct layout *f)
{
    const struct report *r = f->r;
    const char *style = lane_state_name(LANE_LEADER);
    struct buf words = {.mem = r->mem};
    size_t i = 0;
    if (r->holds.count > 0) {
        heading(f, "Holders");
    }
    for (size_t lanes = 0; i < r->holds.count && lanes < HOLDERS_MAX; i++) {
        const struct hold_row *h = &r->holds.items[i];
        int64_t to_ns = h->to_ns == NEVER_NS ? r->to_ns : h->to_ns;
        buf_clear(&words);
        buf_printf(&words, "holds the %s", h->what);
        put_box(&f->lanes, h->from_ns, to_ns, f->y, LANE_HEIGHT, style);
        (void)put_inside(f, h->from_ns, to_ns, f->y + LANE_HEIGHT / 2, style, buf_cstr(&words));
        if (i + 1 == r->holds.count || strcmp(h[1].client, h->client) != 0) {
            chart_put(&f->names, CHART_LEFT - 10, f->y + LANE_HEIGHT / 2,
                      text_fit_name(r->mem, h->client, FONT_SIZE, CHART_LEFT - 30));
            f->y += LANE_PITCH;
            lanes++;
        }
    }
    if (i < r->holds.count) {
        chart_put(&f->small, CHART_LEFT - 10, f->y + LANE_HEIGHT / 2, "further ones not shown");
        f->y += LANE_PITCH;
    }
}

static void lay_counts(struct layout *f)
{
    static const char *const keys[] = {"voters", "quorum", "voters up"};
    const struct report *r = f->r;
    heading(f, "Voters");
    f->voters_max = 1;
    for (size_t i = 0; i < r->counts.count; i++) {
        int64_t n = r->counts.items[i].voters;
        f->voters_max = n > f->voters_max ? n : f->voters_max;
    }
    f->unit = (f->voters_max <= 3 ? 54 : 98) / f->voters_max;
    f->unit = f->unit > 20 ? 20 : f->unit < 1 ? 1 : f->unit;
    int64_t height = f->unit * f->voters_max;
    height = height < 46 ? 46 : height;
    f->zero = f->y + height;
    f->keys = f->zero - (height + 32) / 2;
    for (int64_t n = 0; n <= f->voters_max; n += (11 + f->unit) / f->unit) {
        const char *text = text_printf(r->mem, "%lld", (long long)n);
        chart_put(&f->small, CHART_LEFT - 10, f->zero - n * f->unit, text);
    }
    for (size_t i = 0; i < 3; i++) {
        chart_put(&f->notes, 52, f->keys + (int64_t)i * 16, keys[i]);
    }
    f->y = f->zero + 10;
}

static const struct band *find_band(const struct report *r, const char *service, const char *source)
{
    for (size_t i = 0; i < r->bands.count; i++) {
        const struct band *b = &r->bands.items[i];
        if (strcmp(b->service, service) == 0 && strcmp(b->source, source) == 0 &&
            b->spans.count > 0) {
            return b;
        }
    }
    return NULL;
}

/* Lays out the availability of each service. Those with the prediction of writes are shown
 * only if a client tried them. */
static void lay_bands(struct layout *f)
{
    static const struct {
        const char *service;
        const char *words;
        bool always;
    } services[] = {{"writes", "writes", true},
                    {"linearizable-reads", "linearizable reads", false},
                    {"serializable-reads", "serializable reads", true},
                    {"member-changes", "member changes", false}};
    if (f->r->bands.count > 0) {
        heading(f, "Availability");
    }
    for (size_t i = 0; i < sizeof(services) / sizeof(services[0]); i++) {
        const struct band *predicted = find_band(f->r, services[i].service, "predicted");
        const struct band *observed = find_band(f->r, services[i].service, "observed");
        if (observed == NULL && (predicted == NULL || !services[i].always)) {
            continue;
        }
        int64_t from = f->y;
        if (predicted != NULL) {
            lay_band(f, predicted);
        }
        if (observed != NULL) {
            lay_band(f, observed);
        }
        chart_put(&f->notes, 16, (from + f->y) / 2 - 1, services[i].words);
        f->y += 6;
    }
}

/* Returns the height in pixels of the requests with this outcome, and of those that are drawn below
 * them: failed requests are at the bottom, then late ones, and served ones are behind both. */
static int64_t bin_height(const struct client_bin *bin, const char *style)
{
    int64_t sum = bin->served + bin->late + bin->failed;
    int64_t part = strcmp(style, "served") == 0 ? sum
                   : strcmp(style, "late") == 0 ? bin->late + bin->failed
                                                : bin->failed;
    return sum > 0 ? (part * CLIENT_HEIGHT + sum - 1) / sum : 0;
}

/* Draws the requests with one outcome. Adjacent intervals of the same height become one box. */
static void group_boxes(struct layout *f, const struct client_group *group, const char *style)
{
    int64_t from_ns = f->r->from_ns;
    int64_t bin_ns = f->r->bin_ns;
    for (int64_t i = 0, end = 0; i < CLIENT_BINS; i = end) {
        int64_t height = bin_height(&group->bins[i], style);
        for (end = i + 1; end < CLIENT_BINS; end++) {
            if (bin_height(&group->bins[end], style) != height) {
                break;
            }
        }
        if (height > 0) {
            put_box(&f->lanes, from_ns + i * bin_ns, from_ns + end * bin_ns,
                    f->y + CLIENT_HEIGHT - height, height, style);
        }
    }
}

static void lay_group(struct layout *f, const struct client_group *group)
{
    struct mem *mem = f->r->mem;
    const char *text =
        text_printf(mem, "%lld served, %lld late, %lld failed", (long long)group->sum.served,
                    (long long)group->sum.late, (long long)group->sum.failed);
    group_boxes(f, group, "served");
    group_boxes(f, group, "late");
    group_boxes(f, group, "failed");
    chart_put(&f->names, CHART_LEFT - 10, f->y + 9,
              text_fit(mem, group->name, FONT_SIZE, CHART_LEFT - 30));
    chart_put(&f->small, CHART_LEFT - 10, f->y + 25, text);
    f->y += CLIENT_PITCH;
}

/* Lays out for each group of clients which share of its requests was served, late or failed. */
static void lay_clients(struct layout *f)
{
    if (f->r->clients.count > 0) {
        heading(f, "Requests (late: over 1s)");
    }
    for (size_t i = 0; i < f->r->clients.count; i++) {
        lay_group(f, &f->r->clients.items[i]);
    }
}

/* Adds a label with its width, because the gnuplot script clears the background behind each
 * label. */
static void put_label(struct buf *block, int64_t x, int64_t y, const char *text)
{
    buf_printf(block, "%lld\t%lld\t%lld\t", (long long)x, (long long)y,
               (long long)text_width(text, FONT_SMALL));
    text_field(block, *text != '\0' ? text : " ");
    buf_add_u8(block, '\n');
}

static void lay_marks(struct layout *f, const char *title, const struct marks *marks)
{
    struct buf text;
    if (marks->items.count == 0) {
        return;
    }
    buf_init(&text, f->r->mem);
    heading(f, title);
    if (marks->bare > 0) {
        buf_printf(&text, "%zu without label", marks->bare);
        chart_put(&f->notes, 16, f->y + (int64_t)marks->rows * MARK_PITCH + MARK_PITCH / 2,
                  buf_cstr(&text));
    }
    for (size_t i = 0; i < marks->items.count; i++) {
        const struct mark *m = &marks->items.items[i];
        int64_t y = f->y + (int64_t)m->row * MARK_PITCH + MARK_PITCH / 2;
        put_box(&f->marks, m->from_ns, m->to_ns, y, 0, m->style);
        for (size_t k = 0; k < f->r->step_calls.count && m->op != 0; k++) {
            const struct step_call *call = &f->r->step_calls.items[k];
            if (call->op == m->op) {
                put_box(&f->marks, call->sent_ns, call->end_ns, y, 0, call->outcome);
            }
        }
        if (m->bare) {
            continue;
        }
        if (m->inside) {
            put_label(&f->labels, chart_x(f->r, m->from_ns) + 2 * MARK_GAP,
                      f->y + (int64_t)m->label_row * MARK_PITCH + MARK_PITCH / 2, m->text);
        } else if (m->left) {
            put_label(&f->labels_left, chart_x(f->r, m->from_ns) - MARK_GAP - 2, y, m->text);
        } else {
            put_label(&f->labels, chart_x(f->r, m->to_ns) + MARK_GAP + 2, y, m->text);
        }
    }
    f->y += (int64_t)(marks->bare > 0 ? marks->rows + 1 : marks->rows) * MARK_PITCH + 2;
}

void chart_init(struct layout *f, const struct report *r)
{
    struct buf *const blocks[] = {&f->lanes, &f->hollow, &f->inside, &f->headings, &f->names,
                                  &f->notes, &f->small,  &f->marks,  &f->labels,   &f->labels_left};
    f->r = r;
    for (size_t i = 0; i < sizeof(blocks) / sizeof(blocks[0]); i++) {
        buf_init(blocks[i], r->mem);
    }
    marks_boundaries(r, &f->boundaries);
    marks_faults(r, &f->faults);
    marks_commands(r, &f->commands);
    marks_wrong_answer(r, &f->calls);
    marks_violations(r, &f->violations);
    f->top = r->is_of_logs ? 48 : CHART_TOP;
    f->y = f->top;
    lay_instances(f);
    lay_holders(f);
    if (r->lanes.count > 0) {
        lay_lanes(f);
    }
    if (r->lanes.count > 0 && !r->is_of_logs) {
        lay_counts(f);
        lay_bands(f);
    } else {
        f->zero = f->keys = ABOVE_FIGURE;
        f->unit = 1;
    }
    lay_clients(f);
    lay_marks(f, r->is_of_logs ? "Events" : "Faults and starts", &f->faults);
    lay_marks(f, "Commands", &f->commands);
    lay_marks(f, "Contradicting calls", &f->calls);
    lay_marks(f, r->is_of_logs ? "Without a leader" : violations_heading(r), &f->violations);
    lay_marks(f, "End", &f->boundaries);
    f->axis = f->y + 6;
    f->y = f->axis + 40;
    chart_put(&f->small, CHART_LEFT - 24, f->axis + 14, r->sum.clock);
}
