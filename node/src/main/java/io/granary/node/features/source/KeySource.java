package io.granary.node.features.source;

import io.granary.node.info.InfoWriter.Part;
import io.granary.node.log.NodeLog;
import io.granary.node.problem.Effect;
import io.granary.node.problem.Problem;
import io.granary.node.problem.ProblemCode;
import io.granary.node.problem.ProblemReport;
import io.granary.slots.command.CommandException;
import io.granary.sources.Backend;
import io.granary.sources.SourceDefinition;
import io.granary.sources.SourceException;
import java.lang.foreign.MemorySegment;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/** One source, as this node uses it. */
final class KeySource {

    /** The log tells at most so often of changes that are not taken. */
    private static final long QUIET_MS = 60_000;

    private final SourceDefinition definition;
    private final Backend backend;
    private final NodeLog log;
    private final MemorySegment prefix;
    private final RecentKeys missing;
    private final CircuitBreaker breaker = new CircuitBreaker();
    private final Semaphore permits;
    private final AtomicInteger waiting = new AtomicInteger();
    private final LongAdder loaded = new LongAdder();
    private final LongAdder missed = new LongAdder();
    private final LongAdder failed = new LongAdder();
    private final LongAdder written = new LongAdder();
    private final LongAdder rejected = new LongAdder();
    private final LongAdder unwritten = new LongAdder();
    private volatile @Nullable ChangeWriter writer;
    private volatile String postponement = "";
    private volatile boolean paused;
    /** For the thread that changes the data. */
    private long quietUntilMs;

    KeySource(SourceDefinition definition, Backend backend, NodeLog log) {
        this.log = log;
        this.definition = definition;
        this.backend = backend;
        this.prefix = MemorySegment.ofArray(definition.pattern().prefix());
        this.missing = new RecentKeys(definition.times().missing());
        this.permits = new Semaphore(definition.limits().loads());
    }

    SourceDefinition definition() {
        return definition;
    }

    Backend backend() {
        return backend;
    }

    /** The bytes with which its keys begin. */
    MemorySegment prefix() {
        return prefix;
    }

    /** The keys for which it had no row. */
    RecentKeys missing() {
        return missing;
    }

    /** Notes that it has answered. */
    void worked() {
        if (breaker.succeeded()) {
            log.notice("The source " + definition.name() + " works again");
        }
    }

    /** Notes that it has not answered as it should. */
    void failed(SourceException failure, long nowMs) {
        String reason = String.valueOf(failure.getMessage());
        if (breaker.failed(reason, failure.isUnreachable(), nowMs)) {
            log.warning("The source " + definition.name() + " does not work: " + log.userData(reason));
        }
    }

    /** One for each load that may run at the same time. */
    Semaphore permits() {
        return permits;
    }

    /** The number of clients that wait for a load. */
    AtomicInteger waiting() {
        return waiting;
    }

    /** Counts a load that the source has answered. */
    void countLoad(boolean hasRow) {
        (hasRow ? loaded : missed).increment();
    }

    void countFailedLoad() {
        failed.increment();
    }

    /** Tells it of changes; null if it only loads keys. */
    @Nullable ChangeWriter writer() {
        return writer;
    }

    /** Set before the first command runs. */
    void writer(ChangeWriter ofChanges) {
        writer = ofChanges;
    }

    /** Counts a change that the source has taken, or refused for good. */
    void countChange(boolean taken) {
        (taken ? written : rejected).increment();
    }

    /** Notes that it does not take a change now, which is repeated. The log tells a reason from time to time. */
    void postponed(String reason, long nowMs) {
        unwritten.increment();
        postponement = reason;
        if (nowMs >= quietUntilMs) {
            quietUntilMs = nowMs + QUIET_MS;
            log.warning("The source " + definition.name() + " does not take a change, which is repeated: " + log.userData(reason));
        }
    }

    /** Counts an attempt to write that has failed and is repeated. */
    void countRetry() {
        unwritten.increment();
    }

    /** Whether an operator has paused it: it is neither asked nor told of changes. */
    boolean paused() {
        return paused;
    }

    void paused(boolean on) {
        paused = on;
    }

    /** Reports that it is paused, does not work, or does not take some changes. Only the requests for its keys suffer. */
    void report(ProblemReport report) {
        String reason = breaker.reason();
        ChangeWriter changes = writer;
        if (paused || reason != null) {
            report.ifLasting().add(Problem.of(ProblemCode.SOURCE_FAILED, paused ? Effect.NONE : Effect.AT_RISK, "cannot use the source "
                    + definition.name() + (paused ? ", which is paused" : " (" + reason + ")")).fact("source", definition.name()));
        } else if (changes != null && changes.repeatsChanges()) {
            report.ifLasting().add(Problem.of(ProblemCode.SOURCE_FAILED, Effect.NONE, "repeats changes that the source " + definition.name()
                    + " does not take (" + postponement + ")").fact("source", definition.name()));
        }
    }

    /** What has become of its loads and changes. */
    Part[] figures() {
        return new Part[] {
            Part.of("up", breaker.reason() == null ? 1 : 0), Part.of("paused", paused ? 1 : 0), Part.of("waiting", waiting.get()),
            Part.of("queued", writer == null ? 0 : writer.queue().size()), Part.of("loaded", loaded.sum()),
            Part.of("missed", missed.sum()), Part.of("failed", failed.sum()), Part.of("written", written.sum()),
            Part.of("rejected", rejected.sum()), Part.of("retried", unwritten.sum())};
    }

    /** Why it is not asked at this moment, or null if it is. */
    @Nullable CommandException refusal(long nowMs) {
        String reason = paused ? "is paused" : breaker.refusal(nowMs);
        return reason == null ? null : error(reason);
    }

    /** The error that names this source. */
    CommandException error(String reason) {
        return new CommandException("SOURCE " + definition.name() + " " + reason);
    }
}
