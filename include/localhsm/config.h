/*
 * The configuration of a client host: cloudhsm-cli.cfg, the JSON file that configure-cli writes and
 * the client reads. Keys that localhsm does not know are kept as they stand.
 */
#ifndef LOCALHSM_CONFIG_H
#define LOCALHSM_CONFIG_H

#include "base/attributes.h"
#include "base/ports.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct bytes;
struct error;
struct file_draft;
struct file_owner;

struct config;

/* The host name of the shipped template, which stands for "not configured yet". */
#define CONFIG_PLACEHOLDER "%%HSM_IP_ADDRESS%%"

/* Certificates of CAs below a client host's directory: the default of every cluster, and the names that
 * 'localhsm up' gives to those of further clusters, by cluster id. */
#define CONFIG_CA_FILE "etc/customerCA.crt"
#define CONFIG_CA_FILE_OF "etc/customerCA-%s.crt"
/* What CONFIG_CA_FILE held before its clusters were gone. */
#define CONFIG_CA_FILE_PREVIOUS "etc/customerCA-previous.crt"
#define CONFIG_CA_FILE_MAX ((size_t)1024 * 1024)

/* The path of CONFIG_CA_FILE_OF, for the caller to free; NULL when memory runs out. */
char *config_ca_file_of(const char *client_dir, const char *cluster_id);
/* The path of CONFIG_CA_FILE_OF or CONFIG_CA_FILE, whichever holds the anchor; otherwise NULL. */
char *config_find_ca_file(const char *client_dir, const char *cluster_id, const char *anchor);

/*
 * Whose configuration it is: the files are etc/cloudhsm-<program>.cfg and run/cloudhsm-<program>.log. Functions
 * that name none are about cloudhsm-cli. A program without a file uses cloudhsm-cli's if config_share()
 * has marked it, and otherwise the shipped template.
 */
#define CONFIG_CLI "cli"
#define CONFIG_PKCS11 "pkcs11"
#define CONFIG_JCE "jce"
#define CONFIG_DYN "dyn"
#define CONFIG_OPENSSL_PROVIDER "openssl-provider"

enum config_log_type { CONFIG_LOG_FILE, CONFIG_LOG_TERM };
enum config_log_rotation { CONFIG_ROTATE_NEVER, CONFIG_ROTATE_HOURLY, CONFIG_ROTATE_DAILY, CONFIG_ROTATE_WEEKLY };

/*
 * client_dir is the client host's directory; the file is client_dir/etc/cloudhsm-cli.cfg. Checks the
 * types of all known keys, and that each cluster has a server. ERR_CONFIG_MISSING, ERR_CONFIG_INVALID
 * (which names the key), with the path in either.
 */
MUST_CHECK int config_load(const char *client_dir, struct config **config, struct error *err);
MUST_CHECK int config_load_for(const char *program, const char *client_dir, struct config **config,
    struct error *err);
/*
 * The same of another file, which a user has named: relative to the working directory, and with the
 * client host's directory for what it has no path for. ERR_CONFIG_NAMED where it cannot be read.
 */
MUST_CHECK int config_load_file(
    const char *client_dir, const char *file, struct config **config, struct error *err);

/* What stands on a client host. A file that cannot be read or is not valid is somebody's, too. */
enum config_state { CONFIG_ABSENT, CONFIG_UNCONFIGURED, CONFIG_CONFIGURED };
enum config_state config_state_at(const char *client_dir);
/* Whether a program has a file of its own there. */
bool config_exists_for(const char *program, const char *client_dir);
/*
 * Two more directories of client hosts, or NULL: where the certificate of the CA is taken from when
 * there is none where a configuration has it by default, and where the log goes when it cannot be
 * written there. ERR_MEMORY.
 */
MUST_CHECK int config_set_fallbacks(
    struct config *config, const char *ca_dir, const char *log_dir, struct error *err);
/* The configuration that stands on a host before configure-cli has run: the shipped template. */
MUST_CHECK int config_new(const char *client_dir, struct config **config, struct error *err);
MUST_CHECK int config_new_for(
    const char *program, const char *client_dir, struct config **config, struct error *err);
/*
 * For whoever is going to change the file: config_load, which then lets a cluster without servers
 * pass, or config_new where there is no file at all, with the directories made and the file kept
 * from other editors until config_free. Also ERR_HOME_UNUSABLE, ERR_CONFIG_WRITE.
 */
MUST_CHECK int config_edit_for(const char *program, const char *client_dir,
    const struct file_owner *owner, struct config **config, struct error *err);
/*
 * Returns true if a library's list of clusters is still a copy of cloudhsm-cli's. On AWS, the
 * library would have no cluster yet, so the list must not make its configure tool fail.
 */
bool config_has_copied_clusters(const struct config *config);
/* Records that the user has edited the list of clusters, so it no longer counts as a copy. */
void config_mark_clusters_chosen(struct config *config);
/* Removes all other clusters. If this cluster isn't listed, the last one remains. */
MUST_CHECK int config_keep_cluster(
    struct config *config, const char *cluster_id, struct error *err);
/* Lets config_save() write a bind-mounted file. See FILE_ALLOW_IN_PLACE. */
void config_allow_in_place(struct config *config);
/* Marks the configuration of cloudhsm-cli as that of all programs. ERR_MEMORY. */
MUST_CHECK int config_share(struct config *config, struct error *err);
bool config_is_shared(const struct config *config);
void config_free(struct config *config); /* takes NULL */
/*
 * Writes the file, making client_dir, etc and run as needed. ERR_CONFIG_WRITE, or ERR_HOME_UNUSABLE
 * for a directory that cannot be made.
 */
MUST_CHECK int config_save(const struct config *config, const struct file_owner *owner,
    struct error *err);
/*
 * The same, but for the last step, which file_draft_place makes: the file is to change together with
 * something else. text is empty, and the caller's to free after that step.
 */
MUST_CHECK int config_draft(const struct config *config, const struct file_owner *owner,
    struct bytes *text, struct file_draft **draft, struct error *err);

/*
 * What the client reads. Strings are borrowed, until the next change of the configuration, and ""
 * where the key is absent.
 */
size_t config_cluster_count(const struct config *config);
const char *config_cluster_id(const struct config *config, size_t cluster);
const char *config_ca_file(const struct config *config, size_t cluster);
/* Whether that is CONFIG_CA_FILE or a CONFIG_CA_FILE_OF, not a path that the user chose. */
bool config_has_standard_ca_file(const struct config *config, size_t cluster);
/* The index of the cluster with that id, or the number of clusters. */
size_t config_find_cluster(const struct config *config, const char *cluster_id);
bool config_key_availability_check(const struct config *config, size_t cluster); /* default true */
/* Whether a request that an HSM has throttled is tried again; default true. */
bool config_retries(const struct config *config, size_t cluster);
/* Whether ECDSA may sign with a hash that is weaker than the key in FIPS mode; default false. */
bool config_ecdsa_weak_hash(const struct config *config, size_t cluster);
/* Whether a key that two sides agree on may be used without a derivation function; default false. */
bool config_ecdh_without_kdf(const struct config *config, size_t cluster);
/* Whether applications may keep certificates beside their keys; default false. */
bool config_certificate_storage(const struct config *config, size_t cluster);
/* Whether a library checks a key at the start of an operation; default true. */
bool config_validate_key_at_init(const struct config *config, size_t cluster);
/* Whether Java may read the bytes of extractable keys; default false. */
bool config_clear_key_extraction(const struct config *config, size_t cluster);
/* What PKCS #11's CKM_AES_KEY_WRAP stands for; false: nothing. The words in the file are guesses. */
enum aes_key_wrap { AES_KEY_WRAP_NO_PAD, AES_KEY_WRAP_PKCS5_PAD, AES_KEY_WRAP_ZERO_PAD };
extern const char *const config_aes_key_wraps[];
bool config_aes_key_wrap(
    const struct config *config, size_t cluster, enum aes_key_wrap *mapping);
/* Whether it comes from a file of Client SDK 3, which configure-cli does not change. */
bool config_is_sdk3(const struct config *config);
/* create_object_minimum_nodes of Client SDK 3; default 1. */
unsigned config_minimum_nodes(const struct config *config);
size_t config_server_count(const struct config *config, size_t cluster); /* enabled servers only */
const char *config_server(const struct config *config, size_t cluster, size_t server);
/* Whether the file of a Client SDK 5 program names a port on which no HSM would answer it. */
bool config_server_has_wrong_port(const struct config *config, size_t cluster, size_t server);
/* Whether no cluster was ever configured here: the only one is that of the shipped template. */
bool config_is_template(const struct config *config);
/* Appends the ids of all clusters: "cluster-a, cluster-b". A cluster without an ID gets a description. */
void config_list_ids(const struct config *config, struct bytes *out);
/* Paths of the client certificate and key of mTLS, and whether the key is in the file at all. */
const char *config_mtls_certificate(const struct config *config, size_t cluster, bool *present);
const char *config_mtls_key(const struct config *config, size_t cluster, bool *present);

enum config_log_type config_log_type(const struct config *config);
const char *config_log_file(const struct config *config); /* relative paths are relative to client_dir */
/* The absolute path without the suffix of its rotation, for the caller to free; NULL without memory. */
char *config_log_path(const struct config *config);
enum log_level config_log_level(const struct config *config);
enum config_log_rotation config_log_rotation(const struct config *config);
const char *config_path(const struct config *config);       /* of the file itself */
const char *config_client_dir(const struct config *config);

/*
 * Editing. Paths are stored absolute. Each change is made whole or not at all; one that the file
 * format forbids is ERR_CONFIG_INVALID.
 */
/*
 * One cluster by address: replaces its server list, takes out its cluster_id (the addresses may be
 * another cluster's), keeps the rest. ERR_CONFIG_SEVERAL.
 */
MUST_CHECK int config_set_servers(struct config *config, const char *const *hostnames, size_t count,
    struct error *err);
/* One cluster by id: the same, and sets cluster_id. ERR_CONFIG_SEVERAL. */
MUST_CHECK int config_set_cluster(struct config *config, const char *cluster_id,
    const char *const *hostnames, size_t count, struct error *err);
/*
 * Appends a cluster, or puts it in the place of the template's; ca_file NULL is
 * client_dir/etc/customerCA.crt. ERR_CONFIG_DUPLICATE; ERR_CONFIG_NO_ID when a cluster that stands
 * there has no id: it was set by address.
 */
MUST_CHECK int config_add_cluster(struct config *config, const char *cluster_id,
    const char *const *hostnames, size_t count, const char *ca_file, struct error *err);
/* The last one makes room for that of the template. ERR_CLUSTER_UNKNOWN. */
MUST_CHECK int config_remove_cluster(struct config *config, const char *cluster_id,
    struct error *err);
MUST_CHECK int config_remove_cluster_at(struct config *config, size_t index, struct error *err);
/*
 * Gives a cluster the id, servers and CA file of one in another configuration. It keeps its options,
 * and loses its certificate for mTLS if the id changes.
 */
MUST_CHECK int config_copy_cluster(struct config *config, size_t cluster, const struct config *source,
    size_t source_cluster, struct error *err);

/* Single settings of a cluster (by index), stored under the names of the file format. */
MUST_CHECK int config_set_ca_file(struct config *config, size_t cluster, const char *path,
    struct error *err);
MUST_CHECK int config_set_mtls(struct config *config, size_t cluster, const char *certificate,
    const char *key, struct error *err);
/* "client_cert_path"/"client_key_path": the certificate of the tunnel. */
MUST_CHECK int config_set_tunnel(struct config *config, size_t cluster, const char *certificate,
    const char *key, struct error *err);
/* A member of the cluster's "options": disable_key_availability_check, validate_key_at_init, … */
MUST_CHECK int config_set_option_flag(struct config *config, size_t cluster, const char *name,
    bool value, struct error *err);
MUST_CHECK int config_set_option_text(struct config *config, size_t cluster, const char *name,
    const char *value, struct error *err);
/* A member of "logging": log_type, log_file, log_level, log_interval. */
MUST_CHECK int config_set_logging(struct config *config, const char *name, const char *value,
    struct error *err);

/*
 * The client's log as configured. Opening never fails: when the file cannot be written, *warning is
 * set to a static text to be shown once on stderr, and lines go nowhere. client_log_write fits
 * struct ports.
 */
struct client_log;
struct client_log *client_log_open(const struct config *config, const struct ports *clock,
    const struct file_owner *owner, const char **warning);
void client_log_close(struct client_log *log); /* takes NULL */
/*
 * The file that the log would write at a time, for the caller to free. is_fallback: the one that it
 * tries next. NULL if there is none, or without memory.
 */
char *client_log_file(const struct config *config, int64_t now, bool is_fallback);
void client_log_write(void *client_log, enum log_level level, const char *module,
    const char *message);

#endif
