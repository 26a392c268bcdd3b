package io.granary.node.prometheus;

import io.granary.node.prometheus.Exposition.Kind;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Maps the fields of INFO and CLUSTER INFO to metric names. The table is that of redis_exporter, without fields that this node
 * does not have.
 */
final class ExportedNames {

    /** Field, and what it is called where that is not the same. */
    private static final String GAUGES = """
            configured_hz
            hz
            total_system_memory total_system_memory_bytes
            uptime_in_seconds
            process_id
            io_threads_active
            connected_clients
            blocked_clients
            maxclients max_clients
            tracking_clients
            clients_in_timeout_table
            pubsub_clients
            watching_clients
            total_watched_keys
            total_blocking_keys
            total_blocking_keys_on_nokey
            client_recent_max_output_buffer client_recent_max_output_buffer_bytes
            client_recent_max_input_buffer client_recent_max_input_buffer_bytes
            allocator_active allocator_active_bytes
            allocator_allocated allocator_allocated_bytes
            allocator_resident allocator_resident_bytes
            allocator_frag_ratio
            allocator_frag_bytes
            allocator_muzzy allocator_muzzy_bytes
            allocator_rss_ratio
            allocator_rss_bytes
            used_memory memory_used_bytes
            used_memory_rss memory_used_rss_bytes
            used_memory_peak memory_used_peak_bytes
            used_memory_lua memory_used_lua_bytes
            used_memory_vm_eval memory_used_vm_eval_bytes
            used_memory_scripts_eval memory_used_scripts_eval_bytes
            used_memory_overhead memory_used_overhead_bytes
            used_memory_startup memory_used_startup_bytes
            used_memory_dataset memory_used_dataset_bytes
            number_of_cached_scripts
            number_of_functions
            number_of_libraries
            used_memory_vm_functions memory_used_vm_functions_bytes
            used_memory_scripts memory_used_scripts_bytes
            used_memory_functions memory_used_functions_bytes
            used_memory_vm_total memory_used_vm_total
            maxmemory memory_max_bytes
            mem_fragmentation_ratio
            mem_fragmentation_bytes
            mem_clients_slaves
            mem_clients_normal
            mem_cluster_links mem_cluster_links_bytes
            mem_aof_buffer mem_aof_buffer_bytes
            mem_replication_backlog mem_replication_backlog_bytes
            expired_stale_perc expired_stale_percentage
            expired_time_cap_reached_count expired_time_cap_reached_total
            mem_not_counted_for_evict mem_not_counted_for_eviction_bytes
            mem_total_replication_buffers mem_total_replication_buffers_bytes
            mem_overhead_db_hashtable_rehashing mem_overhead_db_hashtable_rehashing_bytes
            lazyfree_pending_objects
            lazyfreed_objects
            active_defrag_running
            migrate_cached_sockets migrate_cached_sockets_total
            active_defrag_hits defrag_hits
            active_defrag_misses defrag_misses
            active_defrag_key_hits defrag_key_hits
            active_defrag_key_misses defrag_key_misses
            loading loading_dump_file
            async_loading
            rdb_changes_since_last_save
            rdb_bgsave_in_progress
            rdb_last_save_time rdb_last_save_timestamp_seconds
            rdb_last_bgsave_status
            rdb_last_bgsave_time_sec rdb_last_bgsave_duration_sec
            rdb_current_bgsave_time_sec rdb_current_bgsave_duration_sec
            rdb_saves rdb_saves_total
            rdb_last_cow_size rdb_last_cow_size_bytes
            rdb_last_load_keys_expired rdb_last_load_expired_keys
            rdb_last_load_keys_loaded rdb_last_load_loaded_keys
            aof_enabled
            aof_rewrite_in_progress
            aof_rewrite_scheduled
            aof_last_rewrite_time_sec aof_last_rewrite_duration_sec
            aof_current_rewrite_time_sec aof_current_rewrite_duration_sec
            aof_last_cow_size aof_last_cow_size_bytes
            aof_current_size aof_current_size_bytes
            aof_base_size aof_base_size_bytes
            aof_pending_rewrite
            aof_buffer_length
            aof_rewrite_buffer_length
            aof_pending_bio_fsync
            aof_delayed_fsync
            aof_last_bgrewrite_status
            aof_last_write_status
            module_fork_in_progress
            module_fork_last_cow_size
            current_eviction_exceeded_time current_eviction_exceeded_time_ms
            pubsub_channels
            pubsub_patterns
            pubsubshard_channels
            tracking_total_keys
            tracking_total_items
            tracking_total_prefixes
            instantaneous_eventloop_cycles_per_sec
            instantaneous_eventloop_duration_usec
            connected_slaves
            repl_backlog_size replication_backlog_bytes
            repl_backlog_active repl_backlog_is_active
            repl_backlog_first_byte_offset
            repl_backlog_histlen repl_backlog_history_bytes
            master_repl_offset
            second_repl_offset
            slave_expires_tracked_keys
            slave_priority
            sync_full replica_resyncs_full
            sync_partial_ok replica_partial_resync_accepted
            sync_partial_err replica_partial_resync_denied
            cluster_stats_messages_sent cluster_messages_sent_total
            cluster_stats_messages_received cluster_messages_received_total
            """;

    private static final String COUNTERS = """
            total_connections_received connections_received_total
            total_commands_processed commands_processed_total
            rejected_connections rejected_connections_total
            total_net_input_bytes net_input_bytes_total
            total_net_output_bytes net_output_bytes_total
            total_net_repl_input_bytes net_repl_input_bytes_total
            total_net_repl_output_bytes net_repl_output_bytes_total
            expired_subkeys expired_subkeys_total
            expired_keys expired_keys_total
            expire_cycle_cpu_milliseconds expire_cycle_cpu_time_ms_total
            evicted_keys evicted_keys_total
            evicted_clients evicted_clients_total
            evicted_scripts evicted_scripts_total
            total_eviction_exceeded_time eviction_exceeded_time_ms_total
            keyspace_hits keyspace_hits_total
            keyspace_misses keyspace_misses_total
            eventloop_cycles eventloop_cycles_total
            eventloop_duration_sum eventloop_duration_sum_usec_total
            eventloop_duration_cmd_sum eventloop_duration_cmd_sum_usec_total
            used_cpu_sys cpu_sys_seconds_total
            used_cpu_user cpu_user_seconds_total
            used_cpu_sys_children cpu_sys_children_seconds_total
            used_cpu_user_children cpu_user_children_seconds_total
            used_cpu_sys_main_thread cpu_sys_main_thread_seconds_total
            used_cpu_user_main_thread cpu_user_main_thread_seconds_total
            unexpected_error_replies
            total_error_replies
            dump_payload_sanitizations
            total_reads_processed
            total_writes_processed
            io_threaded_reads_processed
            io_threaded_writes_processed
            client_query_buffer_limit_disconnections client_query_buffer_limit_disconnections_total
            client_output_buffer_limit_disconnections client_output_buffer_limit_disconnections_total
            reply_buffer_shrinks reply_buffer_shrinks_total
            reply_buffer_expands reply_buffer_expands_total
            acl_access_denied_auth acl_access_denied_auth_total
            acl_access_denied_cmd acl_access_denied_cmd_total
            acl_access_denied_key acl_access_denied_key_total
            acl_access_denied_channel acl_access_denied_channel_total
            """;

    /** Fields that redis_exporter does not know. */
    private static final String OWN_GAUGES = """
            jvm_heap_used jvm_heap_used_bytes
            jvm_heap_committed jvm_heap_committed_bytes
            jvm_heap_max jvm_heap_max_bytes
            flushed_keys_kept
            mem_flushed_keys mem_flushed_keys_bytes
            mem_snapshot_values mem_snapshot_values_bytes
            memory_headroom memory_headroom_bytes
            memory_limit memory_limit_bytes
            memory_limit_used memory_limit_used_bytes
            mem_budget_data mem_budget_data_bytes
            mem_budget_gaps mem_budget_gaps_bytes
            mem_budget_flushed mem_budget_flushed_bytes
            mem_budget_snapshot mem_budget_snapshot_bytes
            mem_budget_log mem_budget_log_bytes
            mem_budget_moves mem_budget_moves_bytes
            mem_budget_tables mem_budget_tables_bytes
            mem_budget_clients mem_budget_clients_bytes
            mem_budget_runtime mem_budget_runtime_bytes
            memory_pressure
            compression_enabled
            compression_pending_slots
            compression_plain_bytes
            compression_saved_bytes
            compression_dictionaries
            write_lease_held
            standalone_served
            standalone_keys
            standalone_clients
            standalone_joins
            slot_exports_running
            slot_imports_running
            slot_migrations_remembered
            slot_migrations_remembered_failed
            """;

    private static final String OWN_COUNTERS = """
            jvm_gc_count jvm_gc_collections_total
            jvm_allocated_bytes jvm_allocated_bytes_total
            internal_faults internal_faults_total
            sync_full_replicas replica_full_syncs_total
            standalone_joined_bytes standalone_joined_bytes_total
            """;

    private final Map<String, Name> names = new HashMap<>();

    ExportedNames() {
        read(GAUGES, "redis_", Kind.GAUGE);
        read(COUNTERS, "redis_", Kind.COUNTER);
        read(OWN_GAUGES, "granary_", Kind.GAUGE);
        read(OWN_COUNTERS, "granary_", Kind.COUNTER);
        names.put("latest_fork_usec", new Name("redis_latest_fork_seconds", Kind.GAUGE, 1e-6));
        names.put("jvm_gc_millis", new Name("granary_jvm_gc_seconds_total", Kind.COUNTER, 1e-3));
        names.put("jvm_gc_recent_max_pause_ms", new Name("granary_jvm_gc_recent_max_pause_seconds", Kind.GAUGE, 1e-3));
        names.put("write_lease_remaining_ms", new Name("granary_write_lease_remaining_seconds", Kind.GAUGE, 1e-3));
    }

    /**
     * The name of a metric family.
     *
     * @param unit the factor from the unit of the field to the unit of the family
     */
    record Name(String name, Kind kind, double unit) {

        /** The field's number as the family has it. */
        String value(String number) {
            return unit == 1 ? number : Double.toString(Double.parseDouble(number) * unit);
        }
    }

    private void read(String table, String prefix, Kind kind) {
        table.lines().map(line -> line.split(" ")).forEach(words ->
                names.put(words[0], new Name(prefix + words[words.length - 1], kind, 1)));
    }

    /** The name for a field, null if the field is not exported. */
    @Nullable Name of(String field) {
        Name listed = names.get(field);
        return listed == null && field.startsWith("cluster_") ? new Name("redis_" + field, Kind.GAUGE, 1) : listed;
    }
}
