package io.granary.modules.tdigest;

import static io.granary.slots.command.CommandFlag.DENYOOM;
import static io.granary.slots.command.CommandFlag.FAST;
import static io.granary.slots.command.CommandFlag.WRITE;
import static io.granary.slots.command.KeyFlag.ACCESS;
import static io.granary.slots.command.KeyFlag.DELETE;
import static io.granary.slots.command.KeyFlag.INSERT;
import static io.granary.slots.command.KeyFlag.RO;
import static io.granary.slots.command.KeyFlag.RW;
import static io.granary.slots.command.KeyFlag.UPDATE;

import io.granary.modules.sketch.SketchCommands;
import io.granary.modules.sketch.SketchValue;
import io.granary.modules.sketch.WholeKind;
import io.granary.slots.command.Arguments;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.Errors;
import io.granary.slots.command.FeatureLevel;
import io.granary.slots.command.Group;
import io.granary.slots.command.SlotCall;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.keyspace.ValueType;
import java.util.List;

/** The commands that create and change t-digests. */
public final class TDigestCommands {

    public static final WholeKind KIND = new TDigestKind();

    public static final List<Command<SlotCall>> TABLE = Command.family(
            Group.TDIGEST,
        Command.of("TDIGEST.CREATE", "key [COMPRESSION compression:integer]", TDigestCommands::create)
                .doc("2.4.0", "O(1)", "Creates an empty t-digest.")
                .flags(WRITE, DENYOOM, FAST)
                .keys(RW, INSERT)
                .since(FeatureLevel.V0_7_0),
        Command.of("TDIGEST.RESET", "key", TDigestCommands::reset)
                .doc("2.4.0", "O(1)", "Removes all observations from a t-digest.")
                .flags(WRITE, DENYOOM, FAST)
                .keys(RW, DELETE)
                .since(FeatureLevel.V0_7_0),
        Command.of("TDIGEST.ADD", "key value:double [value:double ...]", TDigestCommands::add)
                .doc("2.4.0", "O(log(C)) on average for each value, where C is the compression.", "Adds observations to a t-digest.")
                .flags(WRITE, DENYOOM)
                .keys(RW, INSERT)
                .since(FeatureLevel.V0_7_0),
        Command.of("TDIGEST.MERGE", "destination numkeys key [key ...] [COMPRESSION compression:integer] [OVERRIDE]",
                        TDigestCommands::merge)
                .doc("2.4.0", "O(N*C*log(C)) where N is the number of digests and C the compression.",
                        "Adds the observations of t-digests to another one, which is created if need be.")
                .flags(WRITE, DENYOOM)
                .keys(RW, UPDATE)
                .keys(RO, ACCESS)
                .keyFinder(SketchCommands::findDestination)
                .since(FeatureLevel.V0_7_0),
        KIND.loadRow());

    private static final CommandException BAD_COMPRESSION = new CommandException("ERR T-Digest: error parsing compression parameter");
    private static final CommandException BAD_VALUE = new CommandException("ERR T-Digest: error parsing val parameter");
    private static final CommandException BAD_NUMKEYS = new CommandException("ERR T-Digest: error parsing numkeys");
    private static final CommandException WRONG_KEYWORD = new CommandException("ERR T-Digest: wrong keyword");

    private static final long COMPRESSION_DEFAULT = 100;
    private static final int FIRST_SOURCE = 3;
    private static final int NEW_BUFFER = 1;

    private TDigestCommands() {}

    private static void create(SlotCall call) {
        if (call.argc() != 2 && call.argc() != 4) {
            throw Errors.wrongArity("tdigest.create");
        }
        if (call.isPresent(call.lookupWrite(1), ValueType.T_DIGEST)) {
            throw Errors.err("T-Digest: key already exists");
        }
        if (call.argc() == 4 && SketchCommands.find(call, 2, "COMPRESSION") == 0) {
            throw WRONG_KEYWORD;
        }
        store(call, SlotStore.NONE, begin(call, call.argc() == 4 ? compression(call, 3) : COMPRESSION_DEFAULT, "allocation failed"));
    }

    private static long compression(SlotCall call, int argument) {
        long compression = Arguments.integer(call.request(), argument, BAD_COMPRESSION);
        if (compression <= 0) {
            throw Errors.err("T-Digest: compression parameter needs to be a positive integer");
        }
        return compression;
    }

    /** An empty digest. It takes memory only as it grows, but there must be room for its largest size. */
    private static TDigest begin(SlotCall call, long compression, String tooLarge) {
        TDigest digest = new TDigest(call.buffer(NEW_BUFFER)).begin(compression);
        if (!digest.isValid() || !SketchValue.hasRoom(call, digest.capacity() * TDigest.CENTROID_BYTES)) {
            throw Errors.err("T-Digest: " + tooLarge);
        }
        return digest;
    }

    /** Ends a command that replaces the value of its first key. Returns the record. */
    private static long store(SlotCall call, long previous, TDigest digest) {
        long record = SketchValue.put(call, 1, previous, ValueType.T_DIGEST, digest);
        call.changed(1, null);
        call.reply().ok();
        return record;
    }

    private static void reset(SlotCall call) {
        long record = call.lookupWrite(1);
        TDigest digest = new TDigestValue(call, 1, record).digest();
        store(call, record, digest.begin(digest.compression()));
    }

    private static void add(SlotCall call) {
        TDigestValue value = new TDigestValue(call, 1, call.lookupWrite(1));
        boolean merges = value.digest().mergesWithin(call.argc() - 2);
        TDigest digest = merges ? value.whole() : value.digest();
        for (int i = 2; i < call.argc(); i++) {
            double observation = Arguments.decimal(call.request(), i, BAD_VALUE);
            if (Double.isInfinite(observation)) {
                throw Errors.err("T-Digest: val parameter needs to be a finite number");
            }
            digest.add(observation, 1);
        }
        if (merges) {
            value.storeMerged();
            call.repeatNothing();
        } else {
            value.storeAdded();
        }
        call.changed(1, null);
        call.reply().ok();
    }

    // -- TDIGEST.MERGE

    private static void merge(SlotCall call) {
        long record = call.lookupWrite(1);
        boolean exists = call.isPresent(record, ValueType.T_DIGEST);
        int options = FIRST_SOURCE + sources(call);
        boolean keeps = exists && SketchCommands.find(call, options, "OVERRIDE") == 0;
        long asked = compressionOfMerge(call, options);
        long highest = 0;
        for (int key = FIRST_SOURCE; key < options; key++) {
            highest = Math.max(highest, new TDigestValue(call, key, call.lookupRead(key)).digest().compression());
        }
        long compression = asked > 0 ? asked : keeps ? new TDigestValue(call, 1, record).digest().compression() : highest;
        TDigest result = begin(call, compression, "allocation of destination digest failed");
        if (keeps) {
            addAll(call, 1, result);
        }
        for (int key = FIRST_SOURCE; key < options; key++) {
            addAll(call, key, result);
        }
        long stored = store(call, exists ? call.find(call.store(), 1) : SlotStore.NONE, result);
        // In Redis, the result is a new key.
        call.store().setExpiry(stored, call.hash(1), SlotCall.NO_EXPIRY);
    }

    private static int sources(SlotCall call) {
        long sources = Arguments.integer(call.request(), 2, BAD_NUMKEYS);
        if (sources <= 0) {
            throw Errors.err("T-Digest: numkeys needs to be a positive integer");
        }
        if (sources > call.argc() - FIRST_SOURCE) {
            throw Errors.wrongArity("tdigest.merge");
        }
        return (int) sources;
    }

    /** Returns 0 if the options name none. */
    private static long compressionOfMerge(SlotCall call, int options) {
        int word = SketchCommands.find(call, options, "COMPRESSION");
        if (word == call.argc() - 1) {
            throw Errors.wrongArity("tdigest.merge");
        }
        if (word == 0 && options < call.argc() && SketchCommands.find(call, options, "OVERRIDE") == 0) {
            throw WRONG_KEYWORD;
        }
        return word == 0 ? 0 : compression(call, word + 1);
    }

    /** Replicas get the merged source before this request. So they calculate the same result. */
    private static void addAll(SlotCall call, int key, TDigest result) {
        TDigestValue value = new TDigestValue(call, key, call.find(call.store(), key));
        TDigest source = value.whole();
        if (source.merge()) {
            value.storeMerged();
        }
        result.merge();
        for (int i = 0; i < source.merged(); i++) {
            result.add(source.mean(i), source.weight(i));
        }
    }
}
