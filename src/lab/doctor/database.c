/*
 * Checks the PostgreSQL environment variables and tables of an estate that several hosts share.
 * Messages never include the value of a variable.
 */
#include "lab/doctor/checks.h"
#include "localhsm/share.h"

static void check_variables(struct doctor *doctor, const struct share_view *view)
{
	if (view->has_variable_password) {
		doctor_report(doctor, "database-password", DOCTOR_WARNING,
		    "The database password comes from PGPASSWORD, which might not be set for other "
		    "programs on this host. Store the password in ~/.pgpass or in the database URL "
		    "instead");
		doctor_localhsm(doctor, "join");
		doctor_append(doctor, " <INVITATION> --database <URL>");
	}
	if (view->followed[0] != '\0') {
		doctor_report(doctor, "database-address", DOCTOR_WARNING,
		    "The database connection depends on environment variables (%s), so an "
		    "application with a different environment might connect to a different "
		    "database. Run 'localhsm join' again with a database URL that includes the "
		    "host name",
		    view->followed);
		doctor_localhsm(doctor, "join");
		doctor_append(doctor, " <INVITATION> --database <URL>");
	}
	if (view->ignored[0] != '\0')
		doctor_report(doctor, "database-address", DOCTOR_OK,
		    "localhsm ignores the following environment variables when it connects to the "
		    "database: %s",
		    view->ignored);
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
		    "Some of localhsm's database tables aren't set up for PostgreSQL logical "
		    "replication, because they have no replica identity. If you enable logical "
		    "replication, updates to those tables will fail");
		doctor_localhsm(doctor, "upgrade");
	}
	if (has_other_owner) {
		doctor_report(doctor, "database-tables", DOCTOR_WARNING,
		    "Some of localhsm's database tables aren't owned by the PostgreSQL role that "
		    "owns the schema. Members of that role therefore don't automatically have "
		    "access to those tables. Run the repair command as the database user who "
		    "currently owns the tables");
		doctor_localhsm(doctor, "upgrade");
	}
}
