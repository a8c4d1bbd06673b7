/*
 * Tests that API calls affect only the caller's AWS Region, even when they run concurrently, that
 * calls with parsed JSON input are validated, and that a throttled call changes nothing.
 */
#include "base/trial.h"
#include "json/json.h"
#include "localhsm/api.h"
#include "estate-fixture.h"

#include <pthread.h>

static struct api_caller caller_in(const char *region)
{
	return (struct api_caller){"127.0.0.1", "test", .region = region};
}

/* Returns the number of clusters in the Region, or -1 if the call fails. */
static int count_clusters(struct estate *asked, const char *region, struct error *error)
{
	const struct api_caller caller = caller_in(region);
	struct json *input = json_new_object(), *answer = NULL;
	int count = -1;

	if (api_call_tree(asked, &caller, "DescribeClusters", input, &answer, error) == 0)
		count = (int)json_count(json_member(answer, "Clusters"));
	json_free(answer);
	json_free(input);
	return count;
}

/*
 * Creates a cluster. 'number' is the Region's index in the list of Regions, which is part of its
 * subnet IDs.
 */
static int make_cluster(
    struct estate *asked, const char *region, unsigned number, struct error *error)
{
	const struct api_caller caller = caller_in(region);
	struct bytes input = BYTES_INIT, output = BYTES_INIT;
	int rc;

	bytes_append_format(&input,
	    "{\"HsmType\": \"hsm2m.medium\", \"Mode\": \"FIPS\", \"SubnetIds\": "
	    "[\"subnet-%015u1a\"]}",
	    number);
	rc = api_call(asked, &caller, "CreateCluster", &input, &output, error);
	bytes_done(&input);
	bytes_done(&output);
	return rc;
}

START_TEST(region_of_a_call_does_not_affect_later_calls)
{
	succeed(make_cluster(estate, "eu-west-1", 9, &err));
	ck_assert_int_eq(count_clusters(estate, "eu-west-1", &err), 1);
	ck_assert_int_eq(count_clusters(estate, "eu-west-2", &err), 0);
	ck_assert_int_eq(count_clusters(estate, NULL, &err), 0);
	ck_assert_str_eq(estate_chosen_region(estate), "us-east-1");
	ck_assert_int_eq(count_clusters(estate, "mars-1", &err), -1);
	refuse(ERR_API_ENDPOINT, ERR_API_ENDPOINT, "mars-1");
}
END_TEST

START_TEST(parsed_json_input_is_validated)
{
	const struct api_caller caller = caller_in(NULL);
	struct json *input = json_new_object(), *answer = NULL;

	ck_assert(json_set(input, "MaxResults", json_new_string("1")));
	refuse(api_call_tree(estate, &caller, "DescribeClusters", input, &answer, &err),
	    ERR_API_SERIALIZATION, "STRING_VALUE cannot be converted to Integer");
	refuse(api_call_tree(estate, &caller, "RebootHsm", input, &answer, &err),
	    ERR_API_UNKNOWN_OPERATION, "RebootHsm");
	ck_assert_ptr_null(answer);
	json_free(input);
}
END_TEST

static enum trial_fault next_fault;
static bool was_applied;

static void inject_fault(struct trial_change *change)
{
	change->fault = next_fault;
}

static void record_outcome(const struct trial_change *change UNUSED, bool is_made)
{
	was_applied = is_made;
}

START_TEST(throttled_call_changes_nothing_and_can_be_repeated)
{
	static const struct trial_port trial = {.begin = inject_fault, .end = record_outcome};

	estate_close(estate);
	ports.trial = &trial;
	succeed(estate_open(home, false, NULL, &ports, &estate, &err));

	next_fault = TRIAL_THROTTLED;
	was_applied = true;
	refuse(make_cluster(estate, "eu-west-1", 9, &err), ERR_API_THROTTLED, "Rate exceeded");
	ck_assert_str_eq(api_exception_name(err.code), "ThrottlingException");
	ck_assert(!was_applied);

	next_fault = TRIAL_NO_FAULT;
	ck_assert_int_eq(count_clusters(estate, "eu-west-1", &err), 0);
	succeed(make_cluster(estate, "eu-west-1", 9, &err));
	ck_assert_int_eq(count_clusters(estate, "eu-west-1", &err), 1);
}
END_TEST

/* In the concurrency test, each thread opens its own database handle and uses its own Region. */
#define THREADS 4
#define CLUSTERS 3

struct client {
	pthread_t thread;
	unsigned region;
	int clusters;
	struct error error;
};

static void *work(void *context)
{
	struct client *client = context;
	const char *region = estate_region_at(client->region);
	struct estate *own = NULL;
	struct fixed clock = {.now = 0};
	struct ports own_ports = fixed_ports(&clock);
	int rc;

	clock.seed = 1000 + client->region;
	rc = estate_open(home, false, NULL, &own_ports, &own, &client->error);
	for (int i = 0; i < CLUSTERS && rc == 0; i++)
		rc = make_cluster(own, region, client->region, &client->error);
	client->clusters = rc == 0 ? count_clusters(own, region, &client->error) : -1;
	estate_close(own);
	return NULL;
}

START_TEST(concurrent_calls_affect_only_their_own_region)
{
	struct client clients[THREADS] = {{.region = 0}};

	for (unsigned i = 0; i < THREADS; i++) {
		clients[i].region = i;
		ck_assert_int_eq(pthread_create(&clients[i].thread, NULL, work, &clients[i]), 0);
	}
	for (unsigned i = 0; i < THREADS; i++) {
		ck_assert_int_eq(pthread_join(clients[i].thread, NULL), 0);
		ck_assert_msg(clients[i].clusters == CLUSTERS, "%s: %d %s", estate_region_at(i),
		    clients[i].clusters, clients[i].error.text);
	}
}
END_TEST

static int released;

static void release(void *state)
{
	released += *(const int *)state;
}

START_TEST(attachments_are_per_type_and_shared_by_all_regions)
{
	static const struct attachment_type types[] = {
	    {sizeof(int), release}, {sizeof(int), release}};
	struct estate *regional = NULL;
	int *first = estate_attachment(estate, &types[0]);
	int *second = estate_attachment(estate, &types[1]);

	ck_assert(first && second && first != second);
	*first += 1;
	*second += 2;
	succeed(estate_in_region(estate, "eu-west-1", &regional, &err));
	ck_assert_ptr_eq(estate_attachment(regional, &types[0]), first);
	estate_close(estate);
	estate = NULL;
	ck_assert_int_eq(released, 3);
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("api-call");
	TCase *cases = tcase_create("api-call");

	tcase_add_checked_fixture(cases, open_estate, close_estate);
	tcase_add_test(cases, region_of_a_call_does_not_affect_later_calls);
	tcase_add_test(cases, parsed_json_input_is_validated);
	tcase_add_test(cases, throttled_call_changes_nothing_and_can_be_repeated);
	tcase_add_test(cases, concurrent_calls_affect_only_their_own_region);
	tcase_add_test(cases, attachments_are_per_type_and_shared_by_all_regions);
	suite_add_tcase(suite, cases);
	return unit_run(suite);
}
