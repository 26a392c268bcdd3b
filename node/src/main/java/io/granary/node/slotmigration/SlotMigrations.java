package io.granary.node.slotmigration;

import io.granary.gossip.HandOvers;
import io.granary.gossip.NodeView;
import io.granary.gossip.OperatorRequest;
import io.granary.node.dispatch.NodeCall;
import io.granary.node.fault.NodeThreads;
import io.granary.node.info.InfoSection;
import io.granary.node.network.Login;
import io.granary.node.network.NodeConnection;
import io.granary.node.priority.ThreadPriority;
import io.granary.node.process.MemoryPart;
import io.granary.node.snapshot.OpenImports;
import io.granary.slots.command.Command;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** All slot migrations from and to this node. */
public final class SlotMigrations implements AutoCloseable {

    /** How often {@link #tick} is to be called. */
    public static final long PERIOD_MS = 100;

    /** Begins the {@link #status} of an import that has failed. Its reason follows. */
    static final String FAILED = "FAILED ";

    /** The most exports that run at a time; others wait. Each export has its own thread and connection. */
    private static final int EXPORTS_AT_ONCE = 4;
    private static final int IMPORTS_AT_ONCE = 64;
    private static final int IMPORT_THREADS = 16;
    private static final int HAND_OVER_THREADS = 16;
    private static final long ANNOUNCE_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final long CLEANING_NANOS_MAX = TimeUnit.SECONDS.toNanos(5);
    private static final long POLL_MS = 5;
    /** The time without a migration after which arrived slots are saved. A save would delay the next move of a rebalance. */
    private static final long QUIET_NANOS = TimeUnit.SECONDS.toNanos(5);

    private final MigrationServices services;
    private final Runnable save;
    private final HandOverSteps steps;
    private final MigrationSettings settings;
    private final JobLog jobs;
    private final ImportedSlots imported;
    private final GrantPoller grants;
    private final Workers workers;
    private final RequestedImports requested;
    private final Workers exporters;
    /** Threads for hand-overs, because writes wait for them. */
    private final Workers handOvers;
    private final Map<String, Export> exports = new ConcurrentHashMap<>();
    private final Map<String, Import> imports = new ConcurrentHashMap<>();

    /** Grants of former exports that {@link #resume} is settling, by the name of the job. */
    private final Set<String> resumed = ConcurrentHashMap.newKeySet();
    private long announcedNanos;
    /** Whether slots have arrived since the last call of {@link #save}. */
    private boolean unsaved;
    private long busyNanos;
    private volatile boolean closed;

    /** @param save called when slots have arrived in this shard and the migrations have ended; must return quickly */
    public SlotMigrations(MigrationServices services, Runnable save) {
        this.services = services;
        this.save = save;
        steps = new HandOverSteps(services.cluster());
        settings = new MigrationSettings(services.configuration());
        jobs = new JobLog(settings.logLength());
        settings.logLength().onChange(jobs::trim);
        imported = new ImportedSlots(services, steps);
        grants = new GrantPoller(services, steps);
        workers = new Workers("slot-import-", IMPORT_THREADS, ThreadPriority.BATCH, services.faults());
        services.condition().budget().ledger().count(
                MemoryPart.MOVES, () -> exports.isEmpty() ? 0 : exports.values().stream().mapToLong(Export::memoryBytes).sum());
        exporters = new Workers("slot-export-", EXPORTS_AT_ONCE, ThreadPriority.BATCH, services.faults());
        handOvers = new Workers("slot-hand-over-", HAND_OVER_THREADS, ThreadPriority.PROMPT, services.faults());
        requested = new RequestedImports(services, steps, jobs, workers);
        announcedNanos = services.clock().nanos();
        services.keyspace().onFlush(database -> {
            // a migration passes on a flush of a standalone server as a change of its slot
            if (services.keyspace().numbers().standaloneServer(database) < 0) {
                flushed();
            }
        });
    }

    /** The number of the lowest feature level of this node and its replicas. */
    int level() {
        return services.replicas().level().number();
    }

    public List<Command<NodeCall>> table() {
        return new MigrationCommands(services.cluster(), this).table();
    }

    public InfoSection section() {
        return new MigrationsSection(jobs, services.cluster());
    }

    JobLog jobs() {
        return jobs;
    }

    MigrationSettings settings() {
        return settings;
    }

    HandOverSteps steps() {
        return steps;
    }

    ImportedSlots imported() {
        return imported;
    }

    Workers workers() {
        return workers;
    }

    Workers handOvers() {
        return handOvers;
    }

    // ---- the source

    /** Starts one job for each group of slots. */
    void begin(List<MigrateSlots.Group> groups, String client) {
        for (MigrateSlots.Group group : groups) {
            begin(new MigrationJob.Plan(services.ids().get(), group.slots(), steps.myself(), group.target()), group.login(),
                    "CLUSTER MIGRATESLOTS", client);
        }
    }

    /** Starts a job. The command and the client are for the log. */
    void begin(MigrationJob.Plan plan, @Nullable Login login, String command, String client) {
        MigrationJob job = new MigrationJob(
                plan, MigrationJob.Operation.EXPORT, JobState.CONNECTING, services.clock().unixMs());
        Export export = new Export(services, steps, settings, grants, handOvers, job, login);
        jobs.add(job);
        exports.put(job.name(), export);
        services.log().notice("Slot migration initiated through " + command + " command: " + job
                + " (user request from '" + client + "')");
        exporters.run(() -> {
            export.run();
            exports.remove(job.name());
        });
    }

    /** Why the targets do not support slot migrations. Null if they do, or if one of them cannot be asked. */
    @Nullable String unsupported(List<MigrateSlots.Group> groups) {
        for (MigrateSlots.Group group : groups) {
            NodeView target = steps.view().node(group.target());
            if (target == null) {
                continue;
            }
            try (NodeConnection connection = services.nodes().openAs(target, group.login())) {
                connection.order("CLUSTER", "SYNCSLOTS", "SUPPORTS");
            } catch (NodeConnection.Refusal refusal) {
                // other codes tell of missing rights, or of a state that will pass
                return "ERR Node " + target.id() + (refusal.text().startsWith("ERR ")
                        ? " does not support slot migrations from here; move the slots with CLUSTER SETSLOT and MIGRATE. It answers: "
                        : " refuses the slot migration: ") + refusal.text();
            } catch (IOException _) {
                // the job will report the failure
            }
        }
        return null;
    }

    /** Cancels all exports whose slots are not granted yet. Returns false if there were none. */
    boolean cancel() {
        boolean any = false;
        for (Export export : exports.values()) {
            any |= export.giveUp(JobState.CANCELLED, "");
        }
        return any;
    }

    /** Whether any migration is running, or was requested and has not begun. */
    boolean isBusy() {
        return jobs.running(MigrationJob.Operation.EXPORT) + jobs.running(MigrationJob.Operation.IMPORT) > 0
                || requested.isPending();
    }

    /**
     * Cancels the migrations from and to this node, unless their slots are changing the owner already. Returns their number. {@code name}
     * selects one; null stands for all.
     */
    int cancelTasks(@Nullable String name) {
        int cancelled = requested.cancel(name);
        for (Export export : exports.values()) {
            if ((name == null || name.equals(export.job().name())) && export.giveUp(JobState.CANCELLED, "user request")) {
                cancelled++;
            }
        }
        for (Import each : imports.values()) {
            if ((name == null || name.equals(each.job().name())) && each.cancel()) {
                cancelled++;
            }
        }
        return cancelled;
    }

    /** The imports that were requested at this node. */
    RequestedImports requested() {
        return requested;
    }

    /** The answer to the other node of a migration that asks for its state. */
    String status(String name) {
        for (MigrationJob job : jobs.all()) {
            if (job.name().equals(name) && job.operation() == MigrationJob.Operation.IMPORT && !job.message().isEmpty()) {
                return FAILED + job.message();
            }
        }
        if (steps.view().handOvers().grants().stream().anyMatch(grant -> grant.job().equals(name))) {
            return "GRANTED";
        }
        Export export = exports.get(name);
        return export == null || export.job().state().isFinal() ? "UNKNOWN" : "RUNNING";
    }

    // ---- the target

    /**
     * Registers a new import. Returns null if one of its slots is already being imported, if there are too many imports, or if its
     * request was cancelled.
     */
    @Nullable Import add(MigrationJob.Plan plan) {
        synchronized (imports) {
            if (jobs.taken(MigrationJob.Operation.IMPORT, plan.slots()) >= 0
                    || jobs.running(MigrationJob.Operation.IMPORT) >= IMPORTS_AT_ONCE
                    || imported.hasLeftovers()) {
                return null;
            }
            MigrationJob job = new MigrationJob(
                    plan, MigrationJob.Operation.IMPORT, JobState.WAITING_FOR_ACK, services.clock().unixMs());
            if (!requested.begun(job)) {
                return null;
            }
            Import added = new Import(services, steps, settings, imported, workers, handOvers, job);
            imports.put(job.name(), added);
            services.log().notice("New slot import job created: " + job);
            return added;
        }
    }

    /** As {@link #add}, but waits for an earlier import whose end this node has not noticed yet. Not for an event loop. */
    @Nullable Import addSoon(MigrationJob.Plan plan) {
        long deadline = services.clock().nanos() + CLEANING_NANOS_MAX;
        Import added = add(plan);
        while (added == null && !closed && !requested.isOver(plan.name()) && services.clock().nanos() - deadline < 0) {
            if (!NodeThreads.sleep(POLL_MS)) {
                return null;
            }
            added = add(plan);
        }
        return added;
    }

    /** Claims granted slots. Returns the error to reply, or null. Not for an event loop. */
    @Nullable String claim(OperatorRequest.ClaimSlots granted) {
        Import known = imports.get(granted.job());
        if (known != null) {
            return known.claim(granted);
        }
        try {
            steps.claim(granted);
            return null;
        } catch (HandOverSteps.Refused refused) {
            return refused.text();
        }
    }

    /** Whether a running migration moves this slot from or to this node. From any thread. */
    public boolean moves(int slot) {
        return exports.values().stream().map(Export::job).anyMatch(job -> moves(job, slot))
                || imports.values().stream().map(Import::job).anyMatch(job -> moves(job, slot));
    }

    private static boolean moves(MigrationJob job, int slot) {
        return !job.state().isFinal() && job.slots().contains(slot);
    }

    public OpenImports openImports() {
        return imported;
    }

    // ---- as time goes by

    /** Removes the data of imports that a restart has interrupted, and settles the grants from before the restart. */
    public void start() {
        HandOvers open = steps.view().handOvers();
        for (HandOvers.Import stale : open.imports()) {
            // a claim goes on after the restart, and ends its import
            if (!stale.slots().intersects(open.frozen())) {
                services.log().notice("Removing what came of slot migration " + stale.job() + " before this node was restarted");
                imported.remove(new MigrationJob.Plan(stale.job(), stale.slots(), stale.source(), steps.myself()));
            }
        }
        lookForGrants();
    }

    /** Settles grants that belong to no export of this process: they are from before a restart, or from a former primary. */
    private void lookForGrants() {
        for (HandOvers.Grant open : steps.view().handOvers().grants()) {
            if (!exports.containsKey(open.job()) && resumed.add(open.job())) {
                exporters.run(() -> resume(open));
            }
        }
    }

    /** Settles a grant. Does nothing while another grant is being settled: {@link #tick} finds this one again. */
    private void resume(HandOvers.Grant open) {
        try {
            if (grants.tryTurn()) {
                try {
                    settle(open);
                } finally {
                    grants.endTurn();
                }
            }
        } catch (InterruptedException _) {
            // the node shuts down
        } finally {
            resumed.remove(open.job());
        }
    }

    private void settle(HandOvers.Grant open) throws InterruptedException {
        MigrationJob.Plan plan = new MigrationJob.Plan(
                open.job(), open.slots(), steps.myself(), open.target());
        MigrationJob job = new MigrationJob(
                plan, MigrationJob.Operation.EXPORT, JobState.FAILOVER_GRANTED, services.clock().unixMs());
        jobs.add(job);
        grants.settle(job, open.epoch(), null);
    }

    /** Checks all migrations. Always called on the same event loop. */
    public void tick() {
        exports.values().forEach(Export::look);
        imports.values().forEach(Import::look);
        imports.values().removeIf(each -> each.job().state().isFinal());
        boolean announces = services.clock().nanos() - announcedNanos > ANNOUNCE_NANOS;
        if (announces) {
            announcedNanos = services.clock().nanos();
            imported.announce();
        }
        lookForGrants();
        boolean leads = steps.view().myself().isPrimary() && steps.view().ok() && !services.condition().replica();
        if (leads && imported.hasLeftovers()) {
            workers.run(imported::removeLeftovers);
        }
        saveWhenQuiet();
    }

    private void saveWhenQuiet() {
        boolean arrived = imported.takeArrival();
        unsaved |= arrived;
        if (arrived || isUrgent()) {
            busyNanos = services.clock().nanos();
        } else if (unsaved && services.clock().nanos() - busyNanos > QUIET_NANOS) {
            unsaved = false;
            save.run();
        }
    }

    /** Whether {@link #tick} must not be late, because slots are on their way. */
    public boolean isUrgent() {
        return !exports.isEmpty() || !imports.isEmpty() || !steps.view().handOvers().grants().isEmpty() || imported.hasLeftovers();
    }

    /** The data of this node was flushed. As in Valkey, all migrations fail then. May be called with or without locks. */
    private void flushed() {
        exports.values().forEach(export -> export.giveUp(JobState.FAILED, "Data was flushed"));
        imports.values().forEach(each -> each.fail("Data was flushed"));
    }

    /**
     * Ends all migrations if this node has become a replica. It may lead again before the next {@link #tick}, and its successor may have
     * removed imported keys meanwhile.
     */
    public void roleChanged() {
        if (services.condition().replica()) {
            exports.values().forEach(export -> export.giveUp(JobState.FAILED, Export.NOT_OWNED));
            imports.values().forEach(each -> each.fail(Import.NO_PRIMARY));
        }
    }

    /** Stops all threads. Granted slots stay granted. */
    @Override
    public void close() {
        closed = true;
        grants.close();
        requested.cancel(null);
        exports.values().forEach(export -> export.giveUp(JobState.FAILED, "the node ends"));
        exporters.close();
        workers.close();
        handOvers.close();
    }
}
