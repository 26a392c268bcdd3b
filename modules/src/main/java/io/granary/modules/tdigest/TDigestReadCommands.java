package io.granary.modules.tdigest;

import static io.granary.slots.command.CommandFlag.FAST;
import static io.granary.slots.command.CommandFlag.READONLY;
import static io.granary.slots.command.KeyFlag.ACCESS;
import static io.granary.slots.command.KeyFlag.RO;

import io.granary.modules.sketch.SketchCommands;
import io.granary.slots.command.Arguments;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.Errors;
import io.granary.slots.command.Group;
import io.granary.slots.command.SlotCall;
import io.granary.slots.memory.MemoryExhaustedException;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.ObjIntConsumer;

/** The commands that return estimates and facts of t-digests. */
public final class TDigestReadCommands {

    private static final String ESTIMATES = "O(C) for each estimate, and O(C*log(C)) after a change, where C is the compression.";

    public static final List<Command<SlotCall>> TABLE = Command.family(
            Group.TDIGEST,
        Command.of("TDIGEST.QUANTILE", "key quantile:double [quantile:double ...]", TDigestReadCommands::quantile)
                .doc("2.4.0", ESTIMATES, "Estimates the values at these quantiles of the observations.")
                .flags(READONLY, FAST)
                .keys(RO, ACCESS),
        Command.of("TDIGEST.CDF", "key value:double [value:double ...]", TDigestReadCommands::cdf)
                .doc("2.4.0", ESTIMATES, "Estimates the shares of the observations below these values.")
                .flags(READONLY, FAST)
                .keys(RO, ACCESS),
        Command.of("TDIGEST.RANK", "key value:double [value:double ...]", (SlotCall call) -> rank(call, false))
                .doc("2.4.0", ESTIMATES, "Estimates how many observations are below these values.")
                .flags(READONLY, FAST)
                .keys(RO, ACCESS),
        Command.of("TDIGEST.REVRANK", "key value:double [value:double ...]", (SlotCall call) -> rank(call, true))
                .doc("2.4.0", ESTIMATES, "Estimates how many observations are above these values.")
                .flags(READONLY, FAST)
                .keys(RO, ACCESS),
        Command.of("TDIGEST.BYRANK", "key rank [rank ...]", (SlotCall call) -> byRank(call, false))
                .doc("2.4.0", ESTIMATES, "Estimates the observations with these ranks, counted from the lowest.")
                .flags(READONLY, FAST)
                .keys(RO, ACCESS),
        Command.of("TDIGEST.BYREVRANK", "key rank [rank ...]", (SlotCall call) -> byRank(call, true))
                .doc("2.4.0", ESTIMATES, "Estimates the observations with these ranks, counted from the highest.")
                .flags(READONLY, FAST)
                .keys(RO, ACCESS),
        Command.of("TDIGEST.TRIMMED_MEAN", "key low:double high:double", TDigestReadCommands::trimmedMean)
                .doc("2.4.0", ESTIMATES, "Estimates the mean of the observations between two quantiles.")
                .flags(READONLY)
                .keys(RO, ACCESS),
        Command.of("TDIGEST.MIN", "key", (SlotCall call) -> extreme(call, false))
                .doc("2.4.0", "O(1)", "Returns the lowest observation of a t-digest.")
                .flags(READONLY, FAST)
                .keys(RO, ACCESS),
        Command.of("TDIGEST.MAX", "key", (SlotCall call) -> extreme(call, true))
                .doc("2.4.0", "O(1)", "Returns the highest observation of a t-digest.")
                .flags(READONLY, FAST)
                .keys(RO, ACCESS),
        Command.of("TDIGEST.INFO", "key", TDigestReadCommands::info)
                .doc("2.4.0", "O(1)", "Returns information about a t-digest.")
                .flags(READONLY, FAST)
                .keys(RO));

    private static final CommandException BAD_QUANTILE = new CommandException("ERR T-Digest: error parsing quantile");
    private static final CommandException BAD_CDF = new CommandException("ERR T-Digest: error parsing cdf");
    private static final CommandException BAD_VALUE = new CommandException("ERR T-Digest: error parsing value");
    private static final CommandException BAD_RANK = new CommandException("ERR T-Digest: error parsing rank");
    private static final CommandException BAD_LOW = new CommandException("ERR T-Digest: error parsing low_cut_percentile");
    private static final CommandException BAD_HIGH = new CommandException("ERR T-Digest: error parsing high_cut_percentile");

    /** What Redis's data structure needs beside the centroids. TDIGEST.INFO adds this to the size. */
    private static final long DIGEST_BYTES_IN_REDIS = 80;

    private TDigestReadCommands() {}

    /** Replies with the estimates of the first key. If this has merged the digest, the next read does not have to. */
    private static void estimate(SlotCall call, Consumer<Estimates> reply) {
        TDigestValue value = new TDigestValue(call, 1, call.lookupRead(1));
        int unmerged = value.digest().unmerged();
        reply.accept(new Estimates(value.whole()));
        // A read may write to the log when it may remove an expired key: not on a replica, and not while writes are paused.
        if (value.digest().unmerged() < unmerged && call.mayRemoveExpired()) {
            try {
                value.storeMerged();
            } catch (MemoryExhaustedException _) {
                // The reply does not depend on it.
            }
        }
    }

    /** Replies an array with one estimate for each argument after the key. */
    private static void estimateEach(SlotCall call, ObjIntConsumer<Estimates> reply) {
        estimate(call, estimates -> {
            call.reply().array(call.argc() - 2L);
            for (int i = 2; i < call.argc(); i++) {
                reply.accept(estimates, i);
            }
        });
    }

    private static void quantile(SlotCall call) {
        estimateEach(call, (estimates, i) -> {
            double share = Arguments.decimal(call.request(), i, BAD_QUANTILE);
            if (share < 0 || share > 1) {
                throw Errors.err("T-Digest: quantile should be in [0,1]");
            }
            call.reply().dbl(estimates.quantile(share));
        });
    }

    private static void cdf(SlotCall call) {
        estimateEach(call, (estimates, i) -> call.reply().dbl(estimates.shareBelow(Arguments.decimal(call.request(), i, BAD_CDF))));
    }

    private static void rank(SlotCall call, boolean reverse) {
        estimateEach(call, (estimates, i) ->
                call.reply().integer(estimates.rank(Arguments.decimal(call.request(), i, BAD_VALUE), reverse)));
    }

    private static void byRank(SlotCall call, boolean reverse) {
        estimateEach(call, (estimates, i) -> {
            long rank = Arguments.integer(call.request(), i, BAD_RANK);
            if (rank < 0) {
                throw Errors.err("T-Digest: rank needs to be non negative");
            }
            call.reply().dbl(estimates.byRank(rank, reverse));
        });
    }

    private static void trimmedMean(SlotCall call) {
        estimate(call, estimates -> {
            double low = Arguments.decimal(call.request(), 2, BAD_LOW);
            double high = Arguments.decimal(call.request(), 3, BAD_HIGH);
            if (low < 0 || low > 1 || high < 0 || high > 1) {
                throw Errors.err("T-Digest: low_cut_percentile and high_cut_percentile should be in [0,1]");
            }
            if (low >= high) {
                throw Errors.err("T-Digest: low_cut_percentile should be lower than high_cut_percentile");
            }
            call.reply().dbl(estimates.trimmedMean(low, high));
        });
    }

    private static void extreme(SlotCall call, boolean highest) {
        TDigest digest = new TDigestValue(call, 1, call.lookupRead(1)).digest();
        call.reply().dbl(new Estimates(digest).byRank(0, highest));
    }

    private static void info(SlotCall call) {
        TDigest digest = new TDigestValue(call, 1, call.lookupRead(1)).digest();
        call.reply().map(9);
        SketchCommands.fact(call, "Compression", digest.compression());
        SketchCommands.fact(call, "Capacity", digest.capacity());
        SketchCommands.fact(call, "Merged nodes", digest.merged());
        SketchCommands.fact(call, "Unmerged nodes", digest.unmerged());
        SketchCommands.fact(call, "Merged weight", digest.mergedWeight());
        SketchCommands.fact(call, "Unmerged weight", digest.unmergedWeight());
        SketchCommands.fact(call, "Observations", digest.observations());
        SketchCommands.fact(call, "Total compressions", digest.merges());
        SketchCommands.fact(call, "Memory usage", DIGEST_BYTES_IN_REDIS + digest.capacity() * TDigest.CENTROID_BYTES);
    }
}
