package io.granary.node.info;

import io.granary.node.condition.GroupFigures;
import io.granary.node.condition.GroupGuard;
import io.granary.node.condition.Headroom;
import io.granary.node.condition.MemoryGuard;
import io.granary.node.config.ChoiceSetting;
import io.granary.node.config.LongSetting;
import io.granary.node.process.MemoryBudget;
import io.granary.node.process.MemoryPart;
import io.granary.node.scripting.ScriptFigures;
import io.granary.node.system.FixedPoint;
import io.granary.node.system.HumanBytes;
import io.granary.slots.keyspace.KeyspaceStats;
import java.util.Locale;

/** {@code # Memory}: how much is used, and how well. */
public record MemorySection(
        MemoryFigures figures, LongSetting limit, ChoiceSetting policy, KeyspaceStats keyspace, ScriptFigures scripts, MemoryGuard guard,
        MemoryBudget budget, CompressionFigures compression) implements InfoSection {

    @Override
    public String heading() {
        return "Memory";
    }

    @Override
    public void write(InfoWriter out) {
        MemoryFigures.Snapshot now = figures.now();
        GroupGuard groups = guard.groups();
        out.size("used_memory", now.used())
                .size("used_memory_rss", now.resident())
                .size("used_memory_peak", now.peak())
                .field("used_memory_peak_perc", percent(now.used(), now.peak()))
                .field("used_memory_overhead", now.overhead())
                .field("used_memory_startup", now.startup())
                .field("used_memory_dataset", now.dataset())
                .field("used_memory_dataset_perc", percent(now.dataset(), now.used() - now.startup()))
                .field("allocator_allocated", now.allocated())
                .field("allocator_active", now.committed())
                .field("allocator_resident", now.pages())
                .field("allocator_muzzy", 0)
                .size("total_system_memory", now.system())
                .field("used_memory_lua", scripts.evalInterpreterBytes())
                .field("used_memory_vm_eval", scripts.evalInterpreterBytes())
                .field("used_memory_lua_human", HumanBytes.of(scripts.evalInterpreterBytes()))
                .field("used_memory_scripts_eval", scripts.scriptBytes())
                .field("number_of_cached_scripts", scripts.scripts())
                .field("number_of_functions", scripts.functions())
                .field("number_of_libraries", scripts.libraries())
                .field("used_memory_vm_functions", scripts.functionInterpreterBytes())
                .size("used_memory_vm_total", scripts.evalInterpreterBytes() + scripts.functionInterpreterBytes())
                .field("used_memory_functions", scripts.libraryBytes())
                .size("used_memory_scripts", scripts.scriptBytes() + scripts.libraryBytes())
                .size("maxmemory", limit.value())
                // job queues read this to learn whether their keys can be evicted
                .field("maxmemory_policy", groups.active() && out.database() >= 0 ? groups.policy(out.database()).text() : policy.value())
                .decimal("allocator_frag_ratio", now.fragmentation(), 2)
                .field("allocator_frag_bytes", now.gaps())
                .decimal("allocator_rss_ratio", now.retention(), 2)
                .field("allocator_rss_bytes", now.retained())
                .decimal("rss_overhead_ratio", (double) now.resident() / Math.max(1, now.pages()), 2)
                .field("rss_overhead_bytes", now.resident() - now.pages())
                // The memory of the Java virtual machine does not grow with the data, so it must not trigger alerts on
                // fragmentation.
                .decimal("mem_fragmentation_ratio", now.fragmentation(), 2)
                .field("mem_fragmentation_bytes", now.gaps())
                .field("mem_not_counted_for_evict", now.replicas())
                .field("mem_replication_backlog", now.backlog())
                .field("mem_total_replication_buffers", now.history())
                .field("mem_clients_slaves", now.replicas())
                .field("mem_clients_normal", now.clients())
                .field("mem_cluster_links", 0)
                .field("mem_aof_buffer", 0)
                .field("mem_overhead_db_hashtable_rehashing", now.tables().movingBytes())
                .field("mem_allocator", "granary-" + io.granary.node.system.Version.GRANARY)
                .field("active_defrag_running", now.defragPercent())
                .field("lazyfree_pending_objects", keyspace.toFree())
                .field("lazyfreed_objects", keyspace.freedLater())
                // what UNDO FLUSHALL can bring back
                .field("flushed_keys_kept", keyspace.keptKeys())
                .field("mem_flushed_keys", now.flushed())
                .field("mem_snapshot_values", now.snapshot());
        writeBudget(out);
        compression.write(out);
        if (groups.active()) {
            groups.figures(out.reader()::seesGroup).forEach(group -> write(out, group));
            out.field("memory_groups_changing", groups.isRegrouping());
        }
    }

    private void writeBudget(InfoWriter out) {
        Headroom headroom = guard.headroom();
        out.field("memory_headroom", headroom.bytes())
                .field("memory_headroom_limit", headroom.limit().text())
                .size("memory_limit", budget.limit().bytes())
                .field("memory_pressure", budget.measuredPressure().ordinal())
                .field("memory_limit_used", budget.ledger().usedBytes());
        for (MemoryPart part : MemoryPart.values()) {
            out.field("mem_budget_" + part.name().toLowerCase(Locale.ROOT), budget.ledger().bytes(part));
        }
        out.field("mem_budget_runtime", budget.ledger().runtimeBytes());
    }

    private static void write(InfoWriter out, GroupFigures group) {
        out.parts("memory_group_" + group.name(),
                InfoWriter.Part.of("keys", group.keys()), InfoWriter.Part.of("bytes", group.bytes()),
                InfoWriter.Part.of("limit", group.limitBytes()), InfoWriter.Part.of("reserve", group.reserveBytes()),
                InfoWriter.Part.of("scope", group.scope()), InfoWriter.Part.of("policy", group.policy().text()),
                InfoWriter.Part.of("evicted", group.evicted()), InfoWriter.Part.of("refused", group.refused()));
    }

    private static String percent(long part, long whole) {
        return FixedPoint.of(100.0 * part / Math.max(1, whole), 2) + "%";
    }
}
