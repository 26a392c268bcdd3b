package io.granary.slots.stream;

import io.granary.resp.Request;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.Effects;
import io.granary.slots.command.Errors;
import io.granary.slots.command.SlotCall;
import io.granary.slots.memory.MemoryExhaustedException;
import io.granary.slots.stream.DeletionOptions.References;
import org.jspecify.annotations.Nullable;

/**
 * The trim options of XADD and XTRIM, and the replication of these commands: a replica must remove exactly the same entries as
 * this node.
 */
final class TrimOptions {

    /** An approximate trim without LIMIT removes the entries of at most this many nodes. */
    private static final int NODES_MAX = 100;

    private static final long DEFAULT_LIMIT = 10_000;
    private static final long DEFAULT_LIMIT_MAX = 1_000_000;
    private static final int FIRST_OPTION = 2;

    private static final CommandException TWO_STRATEGIES =
            Errors.err("syntax error, MAXLEN and MINID options at the same time are not compatible");

    private final SlotCall call;
    private final boolean add;

    private boolean noMakeStream;
    private int strategyArg;
    private int thresholdArg;
    private long length = -1;
    private @Nullable StreamId minId;
    private boolean approximate;
    private boolean inexact;
    private long limit;
    private boolean limited;
    private @Nullable References references;
    private @Nullable OlderEffects older;
    /** The trim that has run, if the references of groups matter. */
    private @Nullable ReferenceTrim referenceTrim;
    private int at = FIRST_OPTION;
    /** The arguments with the producer and the idempotent ID of XADD, or 0. */
    private int producerArg;
    private int idempotentIdArg;

    private TrimOptions(SlotCall call, boolean add) {
        this.call = call;
        this.add = add;
    }

    /** Reads the options of XADD up to the ID. */
    static TrimOptions ofAdd(SlotCall call) {
        return new TrimOptions(call, true).parse();
    }

    /** Reads the options of XTRIM. */
    static TrimOptions ofTrim(SlotCall call) {
        return new TrimOptions(call, false).parse();
    }

    private TrimOptions parse() {
        while (at < call.argc() && parseOption()) {
            at++;
        }
        if (add && (limited || producerArg > 0)) {
            requireId();
        }
        if (producerArg > 0 && at < call.argc() && !call.is(at, '*') && !call.settings().streamed()) {
            throw Errors.err("syntax error, IDMP/IDMPAUTO can be used only with auto-generated IDs");
        }
        if (limit > 0 && thresholdArg == 0) {
            throw Errors.err("syntax error, LIMIT cannot be used without specifying a trimming strategy");
        }
        if (!add && thresholdArg == 0) {
            throw Errors.err("syntax error, XTRIM must be called with a trimming strategy");
        }
        if (call.settings().streamed()) {
            // The primary has already determined exactly which entries to remove.
            limit = 0;
        } else if (limited && !approximate) {
            throw Errors.err("syntax error, LIMIT cannot be used without the special ~ option");
        } else if (approximate && !limited) {
            long entries = NODES_MAX * call.settings().limits().streamNodeEntries();
            limit = entries <= 0 ? DEFAULT_LIMIT : Math.min(entries, DEFAULT_LIMIT_MAX);
        }
        if (references != null) {
            older = OlderEffects.ifNeeded(call);
        }
        inexact = approximate;
        return this;
    }

    /** Reads the option at {@link #at}, which then is its last argument. Returns false at the ID of XADD. */
    private boolean parseOption() {
        boolean more = at + 1 < call.argc();
        if (add && call.is(at, '*')) {
            return false;
        }
        if (more && (call.is(at, "MAXLEN") || call.is(at, "MINID"))) {
            parseStrategy(call.is(at, "MAXLEN"));
        } else if (more && call.is(at, "LIMIT")) {
            limit = call.integerArg(++at);
            limited = true;
            if (limit < 0) {
                throw Errors.err("The LIMIT argument must be >= 0.");
            }
        } else if (references == null && DeletionOptions.references(call, at) != null) {
            references = DeletionOptions.references(call, at);
        } else if (add && ((more && call.is(at, "IDMPAUTO")) || (at + 2 < call.argc() && call.is(at, "IDMP")))) {
            parseProducer(call.is(at, "IDMP"));
        } else if (add && call.is(at, "NOMKSTREAM")) {
            noMakeStream = true;
        } else if (add) {
            return false;
        } else {
            throw Errors.SYNTAX;
        }
        return true;
    }

    private void parseProducer(boolean named) {
        String option = named ? "IDMP" : "IDMPAUTO";
        if (producerArg > 0) {
            throw Errors.err("syntax error, IDMP/IDMPAUTO specified multiple times");
        }
        producerArg = ++at;
        if (call.request().length(at) == 0) {
            throw Errors.err("syntax error, " + option + " requires a non-empty producer ID");
        }
        if (named) {
            idempotentIdArg = ++at;
            if (call.request().length(at) == 0) {
                throw Errors.err("syntax error, IDMP requires a non-empty idempotent ID");
            }
        }
    }

    /** The argument with the producer of XADD, or 0. */
    int producerArg() {
        return producerArg;
    }

    /** The argument with the idempotent ID of XADD, or 0 if it follows from the fields and values. */
    int idempotentIdArg() {
        return idempotentIdArg;
    }

    /** Refuses an invalid ID of XADD. Like Redis, this checks the ID before it complains about LIMIT or IDMP. */
    private void requireId() {
        if (at < call.argc() && !call.is(at, '*') && StreamId.parseWithoutSequence(call.request(), at) == null) {
            StreamId.parseStrictly(call.request(), at, 0);
        }
    }

    private void parseStrategy(boolean byLength) {
        if (thresholdArg != 0) {
            throw TWO_STRATEGIES;
        }
        strategyArg = at++;
        if (at + 1 < call.argc() && (call.is(at, '~') || call.is(at, '='))) {
            approximate = call.is(at, '~');
            at++;
        }
        if (byLength) {
            length = call.integerArg(at);
            if (length < 0) {
                throw Errors.err("The MAXLEN argument must be >= 0.");
            }
        } else {
            minId = StreamId.parseStrictly(call.request(), at, 0);
        }
        thresholdArg = at;
    }

    /** The argument after the options: the ID of XADD. */
    int idArg() {
        return at;
    }

    /** Whether XADD must not create a stream. */
    boolean noMakeStream() {
        return noMakeStream;
    }

    /** Trims a stream if the options request it. Returns the number of removed entries. */
    long trim(StreamValue stream) {
        if (thresholdArg == 0) {
            return 0;
        }
        long before = stream.length();
        StreamTrim trim = new StreamTrim(length, minId, approximate, limit, references == null ? References.KEEPREF : references);
        try {
            if (trim.references() == References.KEEPREF) {
                new NodeWriter(stream.tree()).trim(trim);
            } else {
                referenceTrim = new ReferenceTrim(stream, trim, older);
                referenceTrim.run();
                inexact |= trim.byLength() && referenceTrim.hasSkipped();
            }
        } catch (MemoryExhaustedException _) {
            // If memory runs out, the remaining entries stay, on replicas as well.
            inexact = true;
            if (references == References.DELREF && older == null) {
                GroupEffects.repeatForgotten(call, stream, stream.firstId());
            }
        }
        long removed = before - stream.length();
        if (older != null) {
            older.trimmed(stream, removed);
        }
        return removed;
    }

    /** The effects that replace the command, or null if replicas get the command itself or its {@link #rewrite}. */
    @Nullable OlderEffects older() {
        return older;
    }

    /** Whether the same options could remove more or fewer entries on a replica. */
    boolean isInexact() {
        return inexact;
    }

    /**
     * Writes the request that replicates the command. It contains an exact trim with the same result.
     *
     * @param generatedId the ID that XADD has generated, or null
     */
    void rewrite(StreamValue stream, @Nullable StreamId generatedId) {
        Request request = call.request();
        // a replica learns the idempotent ID from another request
        int lastLeftOut = Math.max(producerArg, idempotentIdArg);
        int leftOut = producerArg == 0 ? 0 : lastLeftOut - producerArg + 2;
        Effects effects = call.rewrite(request.count() - leftOut);
        for (int i = 0; i < request.count(); i++) {
            if (leftOut > 0 && i >= producerArg - 1 && i <= lastLeftOut) {
                continue;
            }
            if (generatedId != null && i == at) {
                effects.arg(generatedId.toString());
            } else if (inexact && i == strategyArg) {
                rewriteStrategy(stream, effects);
                i = thresholdArg;
            } else {
                effects.arg(request, i);
            }
        }
    }

    /**
     * Writes the arguments from the strategy to the threshold. Entries that groups refer to may stay between removed ones. Then neither the
     * number of entries nor the first ID tells which entries were removed, so replicas get the ID after the last removed entry.
     */
    private void rewriteStrategy(StreamValue stream, Effects effects) {
        if (referenceTrim == null) {
            exactly(effects.arg(call.request(), strategyArg));
            if (minId == null) {
                effects.arg(stream.length());
            } else {
                effects.arg(stream.firstNodeId().toString());
            }
            return;
        }
        StreamId last = referenceTrim.lastRemoved();
        if (StreamId.MAX.equals(last)) {
            exactly(effects.arg("MAXLEN")).arg(0);
        } else {
            exactly(effects.arg("MINID")).arg((last == null ? StreamId.MIN : last.next()).toString());
        }
    }

    /** Writes the sign of an exact trim, if the request has a sign. */
    private Effects exactly(Effects effects) {
        return thresholdArg > strategyArg + 1 ? effects.arg("=") : effects;
    }
}
