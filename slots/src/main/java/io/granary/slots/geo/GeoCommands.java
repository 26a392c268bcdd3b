package io.granary.slots.geo;

import static io.granary.slots.command.CommandFlag.DENYOOM;
import static io.granary.slots.command.CommandFlag.READONLY;
import static io.granary.slots.command.CommandFlag.WRITE;
import static io.granary.slots.command.KeyFlag.ACCESS;
import static io.granary.slots.command.KeyFlag.RO;
import static io.granary.slots.command.KeyFlag.RW;
import static io.granary.slots.command.KeyFlag.UPDATE;

import io.granary.resp.Request;
import io.granary.slots.command.Command;
import io.granary.slots.command.Effects;
import io.granary.slots.command.Errors;
import io.granary.slots.command.Group;
import io.granary.slots.command.SlotCall;
import io.granary.slots.sortedset.ScoreUpdate;
import io.granary.slots.sortedset.SortedSetValue;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The commands on positions of members that the arguments name. */
public final class GeoCommands {

    public static final List<Command<SlotCall>> TABLE = Command.family(
            Group.GEO,
        Command.of("GEOADD", "key [NX | XX] [CH] longitude latitude member [longitude latitude member ...]",
                GeoCommands::geoadd)
                .doc("3.2.0", "O(log(N)) for each item added, where N is the number of elements in the sorted set.",
                        "Adds members with positions to a sorted set, which is created if the key is missing.")
                .flags(WRITE, DENYOOM)
                .keys(RW, UPDATE)
                .history("6.2.0", "Added the `CH`, `NX` and `XX` options."),
        Command.of("GEOPOS", "key [member [member ...]]", GeoCommands::geopos)
                .doc("3.2.0", "O(1) for each member requested.", "Returns the positions of members.")
                .flags(READONLY)
                .keys(RO, ACCESS),
        Command.of("GEODIST", "key member1 member2 [M | KM | FT | MI]", GeoCommands::geodist)
                .doc("3.2.0", "O(1)", "Returns the distance between two members.")
                .flags(READONLY)
                .keys(RO, ACCESS),
        Command.of("GEOHASH", "key [member [member ...]]", GeoCommands::geohash)
                .doc("3.2.0", "O(1) for each member requested.", "Returns the positions of members as geohashes.")
                .flags(READONLY)
                .keys(RO, ACCESS));

    private static final int STEP = 3;

    private GeoCommands() {}

    private static void geoadd(SlotCall call) {
        ScoreUpdate update = ScoreUpdate.geoadd(call);
        int first = update.first();
        if (first == call.argc() || (call.argc() - first) % STEP != 0 || update.isImpossible()) {
            throw Errors.SYNTAX;
        }
        update.run(STEP, longitudeArg -> score(call, longitudeArg));
        if (call.recording() && call.changes() > 0) {
            rewrite(call, first);
        }
    }

    private static long score(SlotCall call, int longitudeArg) {
        return GeoCell.of(GeoPosition.of(call, longitudeArg), GeoCell.STEP_MAX).score();
    }

    /** Replicates ZADD with the scores, as Redis does. */
    private static void rewrite(SlotCall call, int first) {
        Request request = call.request();
        Effects effects = call.rewrite(first + (call.argc() - first) / STEP * 2).arg("zadd").args(request, 1, first);
        for (int i = first; i < call.argc(); i += STEP) {
            effects.arg(score(call, i)).arg(request, i + 2);
        }
    }

    /** The position of a member, or null if it is missing. */
    static @Nullable GeoPosition position(SlotCall call, @Nullable SortedSetValue set, int memberArg) {
        return set != null && set.find(call.request(), memberArg) ? GeoCell.ofScore(set.score()).centre() : null;
    }

    private static void geopos(SlotCall call) {
        SortedSetValue set = SortedSetValue.toSearch(call, 1);
        call.reply().array(call.argc() - 2L);
        for (int i = 2; i < call.argc(); i++) {
            GeoPosition position = position(call, set, i);
            if (position == null) {
                call.reply().nullArray();
            } else {
                GeoReply.position(call, position);
            }
        }
    }

    private static void geodist(SlotCall call) {
        if (call.argc() > 5) {
            throw Errors.SYNTAX;
        }
        GeoUnit unit = call.argc() == 5 ? GeoUnit.of(call, 4) : GeoUnit.M;
        SortedSetValue set = SortedSetValue.toSearch(call, 1);
        GeoPosition one = position(call, set, 2);
        GeoPosition other = position(call, set, 3);
        if (one == null || other == null) {
            call.reply().nullBulk();
        } else {
            GeoReply.distance(call, one.metersTo(other) / unit.meters);
        }
    }

    private static void geohash(SlotCall call) {
        SortedSetValue set = SortedSetValue.toSearch(call, 1);
        call.reply().array(call.argc() - 2L);
        for (int i = 2; i < call.argc(); i++) {
            if (set != null && set.find(call.request(), i)) {
                call.reply().bulk(GeoCell.ofScore(set.score()).geohash());
            } else {
                call.reply().nullBulk();
            }
        }
    }
}
