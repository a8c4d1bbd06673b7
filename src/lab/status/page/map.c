/*
 * Draws the status page's diagram of Regions, clusters, and HSMs, with an arrow from each cluster
 * to its clones. SVG can't reflow, so there is a wide version and a narrow version, and the style
 * sheet shows one of them. For accessibility, each state has a symbol and text in addition to its
 * color.
 */
#include "lab/status/page/private.h"

#include "base/visible.h"
#include "localhsm/cluster-name.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

/* The longest source cluster name that fits in the caption above a clone. */
#define ORIGIN_NAME_MAX 24

#define LINE 17
#define GAP 10
#define REGION_HEAD 32
#define TILE_HEAD 64
#define INDENT 22
#define NOTES_MAX (FAULT_KINDS + 3)

static const struct layout {
	const char *name;
	int width, columns;
	int depth_max; /* The maximum indentation level for clones of clones. */
	size_t name_max;
} layouts[] = {{"wide", 870, 4, 4, 48}, {"narrow", 328, 1, 2, 22}};

struct map {
	const struct status *status;
	const struct layout *layout;
	struct bytes svg;
	int y; /* The vertical position of the next element. */
};

struct box {
	int x, y, width, height;
};

/* The lines of text that describe an HSM's problems, such as faults and missing keys. */
struct notes {
	char lines[NOTES_MAX][STATUS_PAGE_WORDS_SIZE + sizeof("missing ")];
	int count;
	enum page_tone tone;
};

/* Shapes */

static void put_box(struct map *map, const char *style, struct box box)
{
	bytes_append_format(&map->svg,
	    "<rect class=\"%s\" x=\"%d\" y=\"%d\" width=\"%d\" height=\"%d\" rx=\"7\"></rect>",
	    style, box.x, box.y, box.width, box.height);
}

/*
 * Writes an SVG text element. The text is HTML-escaped, but the caller must replace control
 * characters.
 */
PRINTF_LIKE(5, 6)
static void put_text(struct map *map, const char *style, int x, int y, const char *format, ...)
{
	char text[4 * STATUS_PAGE_WORDS_SIZE];
	va_list values;

	va_start(values, format);
	(void)vsnprintf(text, sizeof(text), format, values);
	va_end(values);
	bytes_append_format(&map->svg, "<text class=\"%s\" x=\"%d\" y=\"%d\">", style, x, y);
	page_form_say(PAGE_HTML, text, &map->svg);
	bytes_append_text(&map->svg, "</text>\n");
}

/*
 * Draws a check mark, a warning triangle, a cross, or a clock. The symbol is 12 units wide, and its
 * baseline is 'y'.
 */
static void put_symbol(struct map *map, enum page_tone tone, int x, int y)
{
	static const char *const paths[] = {
	    [PAGE_GOOD] = "m1 -4 3.5 3.5 6.5 -8",
	    [PAGE_WARNING] = "m-1 1h14l-7 -12zm7 -7v3m0 2v.1",
	    [PAGE_BAD] = "m1.5 -9 9 9m0 -9 -9 9",
	    [PAGE_NEUTRAL] = "m0 -4.5a6 6 0 1 0 12 0a6 6 0 1 0 -12 0m6 -3v3h3",
	};

	bytes_append_format(
	    &map->svg, "<path class=\"symbol\" d=\"M%d %d%s\"></path>", x, y, paths[tone]);
}

/* HSMs */

static void add_note(struct notes *notes, enum page_tone tone, const char *lead, const char *text)
{
	(void)snprintf(notes->lines[notes->count++], sizeof(notes->lines[0]), "%s%s", lead, text);
	if (notes->tone != PAGE_BAD)
		notes->tone = tone;
}

static struct notes notes_of(const struct status_hsm *hsm)
{
	struct notes notes = {.tone = PAGE_GOOD};
	char text[STATUS_PAGE_WORDS_SIZE];

	if (hsm->state == HSM_CREATE_IN_PROGRESS || hsm->state == HSM_DELETE_IN_PROGRESS)
		add_note(&notes, PAGE_NEUTRAL, "",
		    hsm->state == HSM_CREATE_IN_PROGRESS ? "being created" : "being deleted");
	else if (hsm->state != HSM_ACTIVE)
		add_note(&notes, PAGE_BAD, "", hsm_state_name(hsm->state));
	for (enum fault_kind kind = 0; kind < FAULT_KINDS; kind++) {
		if (hsm->has_fault[kind])
			add_note(&notes, kind == FAULT_UNREACHABLE ? PAGE_BAD : PAGE_WARNING, "",
			    status_page_fault(hsm, kind, text));
	}
	if (hsm->missing_users > 0)
		add_note(&notes, PAGE_WARNING, "missing ",
		    status_page_count(hsm->missing_users, "user", text));
	if (hsm->missing_keys > 0)
		add_note(&notes, PAGE_WARNING, "missing ",
		    status_page_count(hsm->missing_keys, "key", text));
	return notes;
}

static void put_hsm(struct map *map, const struct status_hsm *hsm, struct box box)
{
	const struct notes notes = notes_of(hsm);
	const int x = box.x + GAP, y = box.y + 20;
	char users[STATUS_PAGE_WORDS_SIZE], keys[STATUS_PAGE_WORDS_SIZE];

	bytes_append_format(&map->svg, "<g class=\"hsm %s\" data-id=\"%s\">",
	    page_tone_class(notes.tone), hsm->hsm_id);
	put_box(map, "tile", box);
	put_symbol(map, notes.tone, x, y);
	put_text(map, "id", x + 19, y, "%s", hsm->hsm_id);
	put_text(map, "dim", x, y + LINE, "%s%s%s", hsm->zone, hsm->address[0] != '\0' ? " · " : "",
	    hsm->address);
	if (hsm->has_contents)
		put_text(map, "plain", x, y + 2 * LINE, "%s · %s",
		    status_page_count(hsm->users, "user", users),
		    status_page_count(hsm->keys, "key", keys));
	else
		put_text(map, "dim", x, y + 2 * LINE, "%s", hsm_state_name(hsm->state));
	for (int i = 0; i < notes.count; i++)
		put_text(map, "state", x, y + (3 + i) * LINE, "%s", notes.lines[i]);
	bytes_append_text(&map->svg, "</g>\n");
}

/* Draws the HSMs in rows inside the box, and returns the total height of the rows. */
static int put_hsms(struct map *map, const struct status_cluster *cluster, struct box within)
{
	const size_t columns = (size_t)map->layout->columns;
	struct box tile = {.y = within.y, .width = (within.width - GAP) / (int)columns - GAP};

	for (size_t first = 0; first < cluster->n_hsms; first += columns) {
		const size_t end =
		    first + columns < cluster->n_hsms ? first + columns : cluster->n_hsms;

		tile.height = 0;
		for (size_t i = first; i < end; i++) {
			const int height = TILE_HEAD + notes_of(&cluster->hsms[i]).count * LINE;

			tile.height = height > tile.height ? height : tile.height;
		}
		for (size_t i = first; i < end; i++) {
			tile.x = within.x + GAP + (int)(i - first) * (tile.width + GAP);
			put_hsm(map, &cluster->hsms[i], tile);
		}
		tile.y += tile.height + GAP;
	}
	return tile.y - within.y;
}

/* Clusters */

/*
 * Draws a cluster's name. A long name is truncated, but appears in full in the tooltip. The nested
 * SVG element clips any wide characters that still overflow.
 */
static void put_name(struct map *map, const char *name, struct box box)
{
	struct bytes visible = BYTES_INIT;
	size_t characters = 0, len = 0;

	visible_append_line(&visible, name);
	bytes_append_format(&map->svg, "<svg x=\"%d\" y=\"%d\" width=\"%d\" height=\"%d\"><title>",
	    box.x, box.y, box.width, box.height);
	page_form_say(PAGE_HTML, bytes_text(&visible), &map->svg);
	bytes_append_text(&map->svg, "</title>");
	for (; len < visible.len; len++) {
		if ((visible.data[len] & 0xc0) != 0x80 && ++characters > map->layout->name_max)
			break;
	}
	put_text(map, "name", 0, LINE, "%.*s%s", (int)len, bytes_text(&visible),
	    len < visible.len ? "…" : "");
	bytes_append_text(&map->svg, "</svg>");
	map->svg.failed = map->svg.failed || visible.failed;
	bytes_done(&visible);
}

/* Returns what follows the cluster's state, or "" if the state says everything. */
static const char *condition_of(const struct status_cluster *cluster)
{
	if (cluster->health == HEALTH_OK)
		return cluster->has_findings ? "has warnings" : "";
	return cluster->health == HEALTH_NOT_READY ? "" : status_health_name(cluster->health);
}

/* Draws the quorum values and locked users, if any, and returns the height of their lines. */
static int put_access(struct map *map, const struct status_cluster *cluster, int x, int y)
{
	char locked[STATUS_PAGE_WORDS_SIZE];
	struct bytes values = BYTES_INIT;
	int height = 0;

	for (enum quorum_service service = 0; service < QUORUM_VALUES; service++) {
		if (cluster->quorum[service] >= QUORUM_MIN)
			bytes_append_format(&values, "%s%s %u", values.len > 0 ? ", " : "",
			    quorum_service_name(service), cluster->quorum[service]);
	}
	if (values.len > 0) {
		height += LINE;
		put_text(map, "plain", x, y + height, "Quorum: %s", bytes_text(&values));
	}
	if (cluster->locked_users > 0) {
		height += LINE;
		put_text(map, "state", x, y + height, "%s",
		    status_page_count(cluster->locked_users, "locked user", locked));
	}
	map->svg.failed = map->svg.failed || values.failed;
	bytes_done(&values);
	return height;
}

/*
 * Draws a cluster's header and returns its height. The state appears to the right of the name, or
 * below it in the narrow layout.
 */
static int put_cluster_head(struct map *map, const struct status_cluster *cluster, struct box box)
{
	const bool is_wide = map->layout->columns > 1, has_name = cluster->name[0] != '\0';
	const char *condition = condition_of(cluster);
	const int left = box.x + GAP, top = box.y + 22;
	const int x = is_wide ? box.x + box.width - GAP : left, y = is_wide ? top : top + 2 * LINE;
	char users[STATUS_PAGE_WORDS_SIZE], keys[STATUS_PAGE_WORDS_SIZE];

	put_symbol(map, status_page_tone(cluster), left, top - 1);
	put_name(map, has_name ? cluster->name : cluster->cluster_id,
	    (struct box){
		left + 20, top - LINE, is_wide ? box.width - 320 : box.width - 40, LINE + 5});
	put_text(map, "dim", left, top + LINE, "%s%s%s%s", has_name ? cluster->cluster_id : "",
	    has_name ? " · " : "", hsm_type_name(cluster->type), cluster->is_twin ? " · twin" : "");
	put_text(map, "state side", x, y, "%s%s%s", cluster_state_name(cluster->state),
	    *condition != '\0' ? ", " : "", condition);
	if (cluster->has_contents)
		put_text(map, "dim side", x, y + LINE, "%s · %s · %s",
		    cluster_mode_name(cluster->mode),
		    status_page_count(cluster->users, "user", users),
		    status_page_count(cluster->keys, "key", keys));
	else
		put_text(map, "dim side", x, y + LINE, "%s", cluster_mode_name(cluster->mode));
	return y + LINE + put_access(map, cluster, left, y + LINE) + GAP - box.y;
}

/*
 * Inserts a frame behind everything drawn since begin_frame(). SVG requires the frame to come
 * before its contents, but its size is known only afterward.
 */
static void put_frame_around(
    struct map *map, struct bytes *before, const char *style, struct box box)
{
	struct bytes contents = map->svg;

	map->svg = *before;
	put_box(map, style, box);
	bytes_append_text(&map->svg, bytes_text(&contents));
	map->svg.failed = map->svg.failed || contents.failed;
	bytes_done(&contents);
}

static struct bytes begin_frame(struct map *map)
{
	const struct bytes before = map->svg;

	bytes_init(&map->svg);
	return before;
}

static struct box put_cluster(struct map *map, const struct status_cluster *cluster, int x)
{
	struct box box = {x, map->y, map->layout->width - GAP - x, 0};
	struct bytes before;

	bytes_append_format(&map->svg, "<g class=\"%s\" data-id=\"%s\">",
	    page_tone_class(status_page_tone(cluster)), cluster->cluster_id);
	before = begin_frame(map);
	box.height = put_cluster_head(map, cluster, box);
	box.height += put_hsms(map, cluster, (struct box){x, box.y + box.height, box.width, 0});
	put_frame_around(map, &before, "cluster", box);
	bytes_append_text(&map->svg, "</g>\n");
	map->y += box.height + GAP;
	return box;
}

/* Clusters and their clones */

/*
 * Returns the cluster that 'clone' was restored from, or NULL if there is none or it isn't shown.
 * Only older clusters need to be searched.
 */
static const struct status_cluster *source_of(
    const struct status *status, const struct status_cluster *clone)
{
	for (const struct status_cluster *at = status->clusters; at < clone; at++) {
		if (strcmp(at->cluster_id, clone->source_cluster_id) == 0)
			return at;
	}
	return NULL;
}

static void put_origin(struct map *map, const struct status_cluster *clone, int x)
{
	const struct status_cluster *source = source_of(map->status, clone);
	const char *whose =
	    clone->source_cluster_id[0] != '\0' ? clone->source_cluster_id : "a cluster";
	char where[REGION_MAX + sizeof("(deleted) ")] = "";

	if (clone->source_region[0] != '\0' && strcmp(clone->source_region, clone->region) != 0)
		(void)snprintf(where, sizeof(where), "in %s ", clone->source_region);
	else if (clone->source_region[0] == '\0' && clone->source_cluster_id[0] != '\0')
		(void)snprintf(where, sizeof(where), "(deleted) ");
	map->y += GAP;
	if (map->layout->columns > 1 && source && cluster_name_is_plain(source->name) &&
	    strlen(source->name) <= ORIGIN_NAME_MAX) {
		put_text(map, "dim", x, map->y, "clone of %s (%s) %sfrom %s", whose, source->name,
		    where, clone->source_backup_id);
	} else if (map->layout->columns > 1) {
		put_text(map, "dim", x, map->y, "clone of %s %sfrom %s", whose, where,
		    clone->source_backup_id);
	} else {
		put_text(map, "dim", x, map->y, "clone of %s", whose);
		map->y += LINE;
		put_text(map, "dim", x, map->y, "%sfrom %s", where, clone->source_backup_id);
	}
	map->y += 7;
}

/*
 * Draws an arrow that starts at the vertical position 'from_y' and points to a cloned cluster's
 * name.
 */
static void put_arrow(struct map *map, int from_y, struct box clone)
{
	bytes_append_format(&map->svg,
	    "<path class=\"arrow\" d=\"M%d %dV%dq0 6 6 6H%dm-5 -4 5 4 -5 4\"></path>\n",
	    clone.x - INDENT + 8, from_y, clone.y + 11, clone.x - 1);
}

/*
 * Draws a cluster, followed by its clones in the same Region. 'source_bottom' is the bottom edge of
 * the source cluster's box, or 0 if the source isn't drawn above this cluster.
 */
// NOLINTNEXTLINE(misc-no-recursion): a clone is newer than its source, so the recursion ends.
static void put_cluster_and_clones(
    struct map *map, const struct status_cluster *cluster, int depth, int source_bottom)
{
	const struct status *status = map->status;
	const bool is_clone = cluster->source_backup_id[0] != '\0';
	const int x = GAP + depth * INDENT, top = map->y;
	struct box box;

	if (is_clone)
		put_origin(map, cluster, x);
	box = put_cluster(map, cluster, x);
	if (is_clone)
		put_arrow(map, source_bottom > 0 ? source_bottom : top, box);
	for (const struct status_cluster *at = cluster + 1;
	    at < status->clusters + status->n_clusters; at++) {
		if (source_of(status, at) != cluster || strcmp(at->region, cluster->region) != 0)
			continue;
		if (depth < map->layout->depth_max)
			put_cluster_and_clones(map, at, depth + 1, box.y + box.height);
		else
			put_cluster_and_clones(map, at, depth, 0);
	}
}

/* Regions */

static void put_region_head(struct map *map, const char *region)
{
	const struct region_summary summary = status_sum_up(map->status, region);
	char backups[STATUS_PAGE_WORDS_SIZE], keys[STATUS_PAGE_WORDS_SIZE];

	put_text(map, "region-name", GAP + 2, map->y + 21, "%s", region);
	put_text(map, "dim end", map->layout->width - GAP - 2, map->y + 21, "%s%s%s",
	    status_page_count(summary.backups, "backup", backups),
	    summary.kms.keys > 0 ? " · " : "",
	    summary.kms.keys > 0 ? status_page_count(summary.kms.keys, "KMS key", keys) : "");
	map->y += REGION_HEAD;
}

static void put_region(struct map *map, const char *region)
{
	const struct status *status = map->status;
	struct bytes before = begin_frame(map);
	const int top = map->y;

	put_region_head(map, region);
	for (size_t i = 0; i < status->n_clusters; i++) {
		const struct status_cluster *cluster = &status->clusters[i];
		const struct status_cluster *source = source_of(status, cluster);

		if (strcmp(cluster->region, region) == 0 &&
		    (!source || strcmp(source->region, region) != 0))
			put_cluster_and_clones(
			    map, cluster, cluster->source_backup_id[0] != '\0', 0);
	}
	put_frame_around(
	    map, &before, "region", (struct box){1, top, map->layout->width - 2, map->y - top});
	map->y += GAP + 4;
}

void status_page_map(struct page *page, const struct status *status)
{
	struct bytes *out = page_raw(page);

	for (size_t i = 0; status->n_regions > 0 && i < ARRAY_LENGTH(layouts); i++) {
		struct map map = {.status = status, .layout = &layouts[i], .y = 1};

		for (size_t region = 0; region < status->n_regions; region++)
			put_region(&map, status->regions[region]);
		bytes_append_format(out,
		    "<svg class=\"map %s\" viewBox=\"0 0 %d %d\" role=\"group\" "
		    "aria-label=\"Regions, clusters and HSMs\">\n%s</svg>\n",
		    map.layout->name, map.layout->width, map.y - GAP, bytes_text(&map.svg));
		out->failed = out->failed || map.svg.failed;
		bytes_done(&map.svg);
	}
}
