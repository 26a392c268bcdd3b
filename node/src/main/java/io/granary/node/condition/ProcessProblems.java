package io.granary.node.condition;

import io.granary.node.client.ClientRegistry;
import io.granary.node.condition.ClientDelays.PausePurpose;
import io.granary.node.config.LongSetting;
import io.granary.node.fault.Faults;
import io.granary.node.problem.Effect;
import io.granary.node.problem.Problem;
import io.granary.node.problem.ProblemCode;
import io.granary.node.problem.ProblemReport;
import io.granary.node.problem.ProblemSource;
import io.granary.node.process.MemoryBudget;
import io.granary.node.process.MemoryConsumer;
import io.granary.node.system.Clock;
import io.granary.node.system.HumanBytes;
import io.granary.slots.keyspace.Keyspace;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** The problems of the process: it is halted, paused or busy, has damaged values or too little memory, or takes no more clients. */
public final class ProcessProblems implements ProblemSource {

    private static final long FAULT_SHOWN_MS = TimeUnit.HOURS.toMillis(1);
    private static final int NAMED_KEYS_MAX = 10;

    private final Faults faults;
    private final Clock clock;
    private final Keyspace keyspace;
    private final NodeCondition condition;
    private final BusyScripts scripts;
    private final ClientRegistry registry;
    private final LongSetting maxmemory;
    private final long reachableBytes;

    /** @param reachableBytes the most data for which the process has address space */
    public ProcessProblems(
            NodeCondition condition, Keyspace keyspace, long reachableBytes, BusyScripts scripts, ClientRegistry registry,
            LongSetting maxmemory, Faults faults, Clock clock) {
        this.condition = condition;
        this.keyspace = keyspace;
        this.reachableBytes = reachableBytes;
        this.scripts = scripts;
        this.registry = registry;
        this.maxmemory = maxmemory;
        this.faults = faults;
        this.clock = clock;
    }

    @Override
    public void report(ProblemReport report) {
        if (condition.halted()) {
            report.addForOwnSlots(Problem.of(ProblemCode.HALTED, Effect.NO_SERVICE, "has stopped after an internal fault"));
        } else if (clock.unixMs() - faults.lastMs() < FAULT_SHOWN_MS) {
            report.add(Problem.of(ProblemCode.INTERNAL_FAULT, Effect.NONE,
                    "has had an internal fault in the last hour, and keeps running"));
        }
        if (condition.arriving()) {
            report.ifLasting().addForOwnSlots(Problem.of(ProblemCode.ARRIVING, Effect.NO_SERVICE,
                    "serves no client before it has the users, functions and settings of its cluster"));
        }
        if (registry.refusesClients()) {
            report.add(Problem.of(ProblemCode.CLIENTS_FULL, Effect.AT_RISK,
                    "refuses new clients, because it has reached maxclients, its limit of open files or its memory limit"));
        }
        damagedValues(report);
        memory(report);
        script(report);
        if (condition.paused()) {
            pauses(report);
        }
    }

    private void damagedValues(ProblemReport report) {
        List<String> keys = new ArrayList<>();
        for (int database = 0; database < keyspace.databases(); database++) {
            for (String name : keyspace.damagedKeys(database)) {
                keys.add(name + " in " + keyspace.numbers().text(database));
            }
        }
        if (!keys.isEmpty()) {
            String named = String.join(", ", keys.subList(0, Math.min(keys.size(), NAMED_KEYS_MAX)))
                    + (keys.size() > NAMED_KEYS_MAX ? " and " + (keys.size() - NAMED_KEYS_MAX) + " more" : "");
            report.add(Problem.of(ProblemCode.DAMAGED_VALUE, Effect.AT_RISK, "has corrupt values, which its snapshots may lack: " + named)
                    .fact("keys", keys.size()));
        }
    }

    private void memory(ProblemReport report) {
        if (maxmemory.value() > reachableBytes) {
            report.add(Problem.of(ProblemCode.MAXMEMORY_UNREACHABLE, Effect.NONE, "has address space for only "
                    + HumanBytes.of(reachableBytes) + " of its maxmemory of " + HumanBytes.of(maxmemory.value()))
                    .fact("maxmemory", maxmemory.value()).fact("reachable-bytes", reachableBytes));
        }
        MemoryBudget budget = condition.budget();
        String lostAtomicity = budget.report().lostAtomicity();
        if (lostAtomicity != null) {
            report.add(Problem.of(ProblemCode.MEMORY_SCARCE, Effect.NONE, lostAtomicity).fact("limit-bytes", budget.limit().bytes()));
        }
        boolean exhausted = budget.pressure().stops(MemoryConsumer.REQUEST);
        if (exhausted || budget.report().hasRefusedLately()) {
            String cause = condition.replica() && budget.pressure().stops(MemoryConsumer.DATA)
                    ? "takes no changes from its primary, because it has "
                    : exhausted ? "has no memory for large requests and buffers, because it has "
                    : "had no memory for a client, a replica or a slot move in the last minute, and has ";
            report.add(Problem.of(ProblemCode.MEMORY_SCARCE, exhausted ? Effect.AT_RISK : Effect.NONE, cause + budget.report().usage())
                    .fact("limit-bytes", budget.limit().bytes()).fact("used-bytes", budget.ledger().usedBytes()));
        } else {
            unfitting(report, budget, maxmemory.value());
        }
    }

    private static void unfitting(ProblemReport report, MemoryBudget budget, long bytes) {
        MemoryAdvice advice = MemoryAdvice.against(bytes, budget);
        if (advice != null) {
            report.add(Problem.of(ProblemCode.MEMORY_SCARCE, Effect.NONE, MemoryAdvice.RISK + ", because its maxmemory needs "
                    + HumanBytes.of(advice.neededBytes(bytes)) + ", and it may use " + HumanBytes.of(advice.memoryBytes()))
                    .fact("limit-bytes", advice.memoryBytes()));
        }
    }

    private void script(ProblemReport report) {
        BusyScript script = scripts.first();
        if (script != null) {
            long seconds = TimeUnit.NANOSECONDS.toSeconds(clock.nanos() - script.startedNanos());
            String kind = script.isFunction() ? "function" : "script";
            report.addForOwnSlots(
                    Problem.of(ProblemCode.SCRIPT_BUSY, Effect.NO_SERVICE,
                            "refuses commands, because the " + kind + " " + script.name() + " has run for " + seconds + " s")
                            .fact("kind", kind).fact("has-written", script.hasWritten() ? 1 : 0),
                    slot -> scripts.refusal(slot) != null);
        }
    }

    private void pauses(ProblemReport report) {
        ClientDelays delays = condition.delays();
        boolean all = condition.restrictions().isActive(Restriction.FULL_PAUSE);
        Effect effect = all || (condition.linearizable() && condition.handsOver()) ? Effect.NO_SERVICE : Effect.NO_WRITES;
        String delayed = effect == Effect.NO_SERVICE ? "delays all commands" : "delays writes";
        if (delays.paused(PausePurpose.OPERATOR)) {
            report.addForOwnSlots(Problem.of(ProblemCode.PAUSED, effect, delayed + ", because a client has sent CLIENT PAUSE")
                    .fact("all-commands", all ? 1 : 0));
        }
        if (delays.paused(PausePurpose.SHUTDOWN)) {
            report.addForOwnSlots(Problem.of(ProblemCode.SHUTTING_DOWN, effect,
                    delayed + ", and shuts down when its replicas have all data"));
        }
        if (delays.paused(PausePurpose.FAILOVER)) {
            report.ifLasting().addForOwnSlots(
                    Problem.of(ProblemCode.FAILOVER_WAITS, effect, delayed + ", until a replica has caught up and takes over"));
        }
    }
}
