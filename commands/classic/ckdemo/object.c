/* Implements the menu items that create, find, display, modify, and destroy objects. */
#include "commands/classic/ckdemo/demo.h"

#include <inttypes.h>

/* Choices in the Find Object menu. Choices 1 to 5 select an object class. */
enum search { SEARCH_ALL = 6, SEARCH_TEMPLATE };

void demo_print_handle(const struct demo *demo, const char *what, uint64_t handle)
{
	reply_print(demo->reply, "%s: %11" PRIu64 " (0x%08" PRIx64 ")\n", what, handle, handle);
}

struct listing {
	struct reply *reply;
	size_t count;
};

static void list_one(void *context, uint64_t handle, const struct luna_template *attributes)
{
	struct listing *listing = context;

	reply_print(listing->reply, "Handle %" PRIu64 " -- label: %s\n", handle,
	    luna_text(attributes, LUNA_CKA_LABEL));
	listing->count++;
}

int demo_list(struct demo *demo, const struct luna_template *filter, struct error *err)
{
	struct listing listing = {demo->reply, 0};
	int rc = luna_object_find(demo->session, filter, list_one, &listing, err);

	if (rc == 0)
		reply_print(demo->reply, "Number of objects found = %zu\n", listing.count);
	return rc;
}

static int create(struct demo *demo, struct form *form, struct error *err)
{
	int rc = luna_object_create(demo->session, &form->template, &form->object, err);

	if (rc == 0)
		demo_print_handle(demo, "Created Object", form->object);
	return rc;
}

static int copy(struct demo *demo, struct form *form, struct error *err)
{
	uint64_t handle = 0;
	int rc = luna_object_copy(demo->session, form->object, &form->template, &handle, err);

	if (rc == 0)
		demo_print_handle(demo, "Copied Object", handle);
	return rc;
}

static int destroy(struct demo *demo, struct form *form, struct error *err)
{
	return luna_object_destroy(demo->session, form->object, err);
}

static int show_size(struct demo *demo, struct form *form, struct error *err)
{
	uint64_t size = 0;
	int rc = luna_object_size(demo->session, form->object, &size, err);

	if (rc == 0)
		reply_print(demo->reply, "Object size is %" PRIu64 " bytes\n", size);
	return rc;
}

static void ask_get(struct demo *demo, struct form *form)
{
	ask_template(demo, "get attribute", false, &form->template);
}

static int get(struct demo *demo, struct form *form, struct error *err)
{
	struct luna_template attributes = {0};
	int rc = luna_object_get(demo->session, form->object, &attributes, err);

	for (enum luna_attribute i = 0; rc == 0 && i < LUNA_ATTRIBUTES; i++) {
		if (!luna_has(&form->template, i))
			continue;
		rc = luna_check_readable(&attributes, i, err);
		if (rc == 0)
			demo_print_attribute(demo, &attributes, i);
	}
	luna_template_done(&attributes);
	return rc;
}

static int set(struct demo *demo, struct form *form, struct error *err)
{
	return luna_object_set(demo->session, form->object, &form->template, err);
}

static void ask_find(struct demo *demo, struct form *form)
{
	int64_t search = ask_number(demo,
	    "[1]Data  [2]Certificates  [3]Public Keys  [4]Private Keys  [5]Secret Keys\n"
	    "[6]All   [7]By Template\nSelect type of object to find: ",
	    1, SEARCH_TEMPLATE);

	if (search == SEARCH_TEMPLATE)
		ask_template(demo, "find object", true, &form->template);
	else if (search != SEARCH_ALL)
		luna_set_number(&form->template, LUNA_CKA_CLASS, (uint32_t)(search - 1));
}

static int find(struct demo *demo, struct form *form, struct error *err)
{
	return demo_list(demo, &form->template, err);
}

static int display(struct demo *demo, struct form *form, struct error *err)
{
	int rc = luna_object_get(demo->session, form->object, &form->template, err);

	if (rc == 0) {
		reply_print(demo->reply, "Object handle=%" PRIu64 "\n", form->object);
		demo_print_template(demo, &form->template);
	}
	return rc;
}

const struct entry object_entries[] = {
    {20, "Create Object", NULL, create, .template_title = "create object"},
    {21, "Copy Object", NULL, copy, .handle_prompt = "Which object do you want to copy",
	.template_title = "copy object"},
    {22, "Destroy Object", NULL, destroy, .handle_prompt = "Which object do you want to destroy"},
    {23, "Object Size", NULL, show_size, .handle_prompt = "Enter handle of object"},
    {24, "Get Attribute", ask_get, get, .handle_prompt = "Enter handle of object"},
    {25, "Set Attribute", NULL, set, .handle_prompt = "\nWhich object do you want to modify",
	.template_title = "set attribute"},
    {26, "Find Object", ask_find, find},
    {27, "Display Object", NULL, display, .handle_prompt = "Enter handle of object to display"},
    {0},
};
