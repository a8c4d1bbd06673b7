/* What the variables and the server's catalogs mean for a shared estate. No value is reported. */
#include "lab/doctor/checks.h"
#include "localhsm/share.h"

static void check_variables(struct doctor *doctor, const struct share_view *view)
{
	if (view->has_variable_password) {
		doctor_report(doctor, "database-password", DOCTOR_WARNING,
		    "The database's password comes from PGPASSWORD, which a service may lack. Put "
		    "it into ~/.pgpass or into the address");
		doctor_localhsm(doctor, "join");
		doctor_append(doctor, " <INVITATION> --database <URL>");
	}
	if (view->followed[0] != '\0') {
		doctor_report(doctor, "database-address", DOCTOR_WARNING,
		    "The address follows %s, so an application with other values reaches another "
		    "database. Join with an address that names the host",
		    view->followed);
		doctor_localhsm(doctor, "join");
		doctor_append(doctor, " <INVITATION> --database <URL>");
	}
	if (view->ignored[0] != '\0')
		doctor_report(doctor, "database-address", DOCTOR_OK,
		    "The address ignores the present value of %s", view->ignored);
}

void doctor_check_database(struct doctor *doctor, const struct share_view *view)
{
	struct error error = ERROR_INIT;
	bool lacks_identity = false, has_other_owner = false;

	check_variables(doctor, view);
	if (doctor->estate &&
	    share_inspect(doctor->estate, &lacks_identity, &has_other_owner, &error) != 0)
		doctor_report_unreadable(doctor, "database-tables", &error);
	if (lacks_identity) {
		doctor_report(doctor, "database-tables", DOCTOR_WARNING,
		    "Some tables have no replica identity, so a publication would refuse changes");
		doctor_localhsm(doctor, "upgrade");
	}
	if (has_other_owner) {
		doctor_report(doctor, "database-tables", DOCTOR_WARNING,
		    "Some tables belong to a member of the role that owns the schema, which locks "
		    "out the other members. Run the command with that member's role");
		doctor_localhsm(doctor, "upgrade");
	}
}
