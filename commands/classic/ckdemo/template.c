/* Prints object attributes, and lets the user edit an attribute template. */
#include "commands/classic/ckdemo/demo.h"

enum edit { EDIT_ACCEPT, EDIT_ADD, EDIT_REMOVE };

void demo_print_hex(const struct demo *demo, const unsigned char *data, size_t len)
{
	for (size_t i = 0; i < len; i++)
		reply_print(demo->reply, "%02x", data[i]);
	reply_print(demo->reply, "\n");
}

static bool is_text(enum luna_attribute which)
{
	return luna_attribute_type(which) == LUNA_IS_TEXT ||
	       luna_attribute_type(which) == LUNA_IS_DATE;
}

void demo_print_attribute(
    const struct demo *demo, const struct luna_template *attributes, enum luna_attribute which)
{
	reply_print(demo->reply, "%s=", luna_attribute_name(which));
	if (is_text(which))
		reply_print(demo->reply, "%s\n", luna_text(attributes, which));
	else
		demo_print_hex(demo, attributes->values[which].data, attributes->values[which].len);
}

void demo_print_template(const struct demo *demo, const struct luna_template *template)
{
	for (enum luna_attribute i = 0; i < LUNA_ATTRIBUTES; i++) {
		if (luna_has(template, i))
			demo_print_attribute(demo, template, i);
	}
}

static enum luna_attribute ask_attribute(struct demo *demo)
{
	reply_print(demo->reply, "\n");
	for (enum luna_attribute i = 0; i < LUNA_ATTRIBUTES; i++) {
		if (i % 2 == 1 || i + 1 == LUNA_ATTRIBUTES)
			reply_print(demo->reply, "%2d - %s\n", (int)i, luna_attribute_name(i));
		else
			reply_print(demo->reply, "%2d - %-26s", (int)i, luna_attribute_name(i));
	}
	return (enum luna_attribute)ask_number(demo, "Select which one: ", 0, LUNA_ATTRIBUTES - 1);
}

static void ask_value(struct demo *demo, enum luna_attribute which, struct luna_template *template)
{
	struct secret text = SECRET_INIT;
	struct bytes data = BYTES_INIT;

	switch (luna_attribute_type(which)) {
	case LUNA_IS_FLAG:
		luna_set_flag(template, which, ask_flag(demo, "Enter boolean value: "));
		break;
	case LUNA_IS_NUMBER:
		luna_set_number(
		    template, which, (uint32_t)ask_number(demo, "Enter value: ", 0, UINT32_MAX));
		break;
	case LUNA_IS_TEXT:
	case LUNA_IS_DATE:
		ask_text(demo, "Enter string value: ", &text);
		luna_set(template, which, text.data, text.len);
		break;
	case LUNA_IS_BYTES:
		ask_hex(demo, "Enter hexadecimal value: ", &data);
		luna_set(template, which, data.data, data.len);
		break;
	}
	secret_done(&text);
	bytes_wipe(&data);
}

void ask_template(
    struct demo *demo, const char *operation, bool with_values, struct luna_template *template)
{
	if (demo->fatal_error.code == ERR_OK)
		reply_print(demo->reply, "\nEdit template for %s operation.\n", operation);
	while (demo->fatal_error.code == ERR_OK) {
		enum luna_attribute which;
		int64_t edit;

		demo_print_template(demo, template);
		edit = ask_number(demo,
		    "\n(1) Add Attribute   (2) Remove Attribute   (0) Accept Template :",
		    EDIT_ACCEPT, EDIT_REMOVE);
		if (edit == EDIT_ACCEPT)
			return;
		which = ask_attribute(demo);
		if (edit == EDIT_REMOVE)
			luna_unset(template, which);
		else if (with_values)
			ask_value(demo, which, template);
		else
			luna_set_text(template, which, "");
		reply_print(demo->reply, "\n");
	}
}
