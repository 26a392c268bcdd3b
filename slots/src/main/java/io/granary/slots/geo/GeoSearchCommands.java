package io.granary.slots.geo;

import static io.granary.slots.command.CommandFlag.DENYOOM;
import static io.granary.slots.command.CommandFlag.READONLY;
import static io.granary.slots.command.CommandFlag.WRITE;
import static io.granary.slots.command.KeyFlag.ACCESS;
import static io.granary.slots.command.KeyFlag.OW;
import static io.granary.slots.command.KeyFlag.RO;
import static io.granary.slots.command.KeyFlag.UPDATE;

import io.granary.slots.command.Command;
import io.granary.slots.command.FeatureLevel;
import io.granary.slots.command.Group;
import io.granary.slots.command.SlotCall;
import io.granary.slots.geo.GeoQuery.Form;
import io.granary.slots.packed.PackedElement;
import io.granary.slots.sortedset.SortedSetCursor;
import io.granary.slots.sortedset.SortedSetResult;
import io.granary.slots.sortedset.SortedSetValue;
import java.util.List;

/** The commands that return or store the members in an area. */
public final class GeoSearchCommands {

    private static final String RADIUS_COMPLEXITY =
            "O(N+log(M)) where N is the number of elements inside the bounding box of the circular area delimited by center and "
                    + "radius and M is the number of items inside the index.";
    private static final String SEARCH_COMPLEXITY =
            "O(N+log(M)) where N is the number of elements in the grid-aligned bounding box area around the shape provided as "
                    + "the filter and M is the number of items inside the shape";
    private static final String ANY_ADDED = "Added the `ANY` option for `COUNT`.";
    private static final String UPPERCASE_ADDED = "Added support for uppercase unit names.";
    private static final String POLYGON_ADDED = "Added the `BYPOLYGON` option of Valkey.";
    private static final String RADIUS_OPTIONS =
            " radius <M | KM | FT | MI> [WITHCOORD] [WITHDIST] [WITHHASH] [COUNT count [ANY]] [ASC | DESC]";
    private static final String AREA =
            " <FROMMEMBER member | FROMLONLAT longitude latitude> <BYRADIUS radius <M | KM | FT | MI> | BYBOX width height "
                    + "<M | KM | FT | MI> | BYPOLYGON numvertices longitude latitude [longitude latitude ...]> "
                    + "[ASC | DESC] [COUNT count [ANY]]";

    public static final List<Command<SlotCall>> TABLE = Command.family(
            Group.GEO,
        Command.of("GEOSEARCH", "key" + AREA + " [WITHCOORD] [WITHDIST] [WITHHASH]",
                (SlotCall call) -> search(call, Form.GEOSEARCH))
                .doc("6.2.0", SEARCH_COMPLEXITY, "Returns the members in a circle or a box.")
                .flags(READONLY)
                .keys(RO, ACCESS)
                .history("7.0.0", UPPERCASE_ADDED)
                .history("9.0.0", POLYGON_ADDED),
        Command.of("GEOSEARCHSTORE", "destination source" + AREA + " [STOREDIST]",
                (SlotCall call) -> search(call, Form.GEOSEARCHSTORE))
                .doc("6.2.0", SEARCH_COMPLEXITY, "Stores the members in a circle or a box in a key.")
                .flags(WRITE, DENYOOM)
                .keys(OW, UPDATE)
                .keys(RO, ACCESS)
                .history("7.0.0", UPPERCASE_ADDED)
                .history("9.0.0", POLYGON_ADDED),
        Command.of("GEORADIUS", "key longitude latitude" + RADIUS_OPTIONS + " [STORE key | STOREDIST key]",
                (SlotCall call) -> search(call, Form.GEORADIUS))
                .doc("3.2.0", RADIUS_COMPLEXITY, "Returns the members in a circle round a position, or stores them in a key.")
                .flags(WRITE, DENYOOM)
                .keys(RO, ACCESS)
                .keys(OW, UPDATE)
                .keys(OW, UPDATE)
                .keyFinder(Form.GEORADIUS::keys)
                .history("6.2.0", ANY_ADDED)
                .history("7.0.0", UPPERCASE_ADDED)
                .deprecated("6.2.0", "`GEOSEARCH` and `GEOSEARCHSTORE` with the `BYRADIUS` argument"),
        Command.of("GEORADIUS_RO", "key longitude latitude" + RADIUS_OPTIONS,
                (SlotCall call) -> search(call, Form.GEORADIUS_RO))
                .doc("3.2.10", RADIUS_COMPLEXITY, "Returns the members in a circle round a position.")
                .flags(READONLY)
                .keys(RO, ACCESS)
                .history("6.2.0", ANY_ADDED)
                .history("7.0.0", UPPERCASE_ADDED)
                .deprecated("6.2.0", "`GEOSEARCH` with the `BYRADIUS` argument"),
        Command.of("GEORADIUSBYMEMBER", "key member" + RADIUS_OPTIONS + " [STORE key | STOREDIST key]",
                (SlotCall call) -> search(call, Form.GEORADIUSBYMEMBER))
                .doc("3.2.0", RADIUS_COMPLEXITY, "Returns the members in a circle round another, or stores them in a key.")
                .flags(WRITE, DENYOOM)
                .keys(RO, ACCESS)
                .keys(OW, UPDATE)
                .keys(OW, UPDATE)
                .keyFinder(Form.GEORADIUSBYMEMBER::keys)
                .history("6.2.0", ANY_ADDED)
                .history("7.0.0", UPPERCASE_ADDED)
                .deprecated("6.2.0", "`GEOSEARCH` and `GEOSEARCHSTORE` with the `BYRADIUS` and `FROMMEMBER` arguments"),
        Command.of("GEORADIUSBYMEMBER_RO", "key member" + RADIUS_OPTIONS,
                (SlotCall call) -> search(call, Form.GEORADIUSBYMEMBER_RO))
                .doc("3.2.10", RADIUS_COMPLEXITY, "Returns the members in a circle round another.")
                .flags(READONLY)
                .keys(RO, ACCESS)
                .history("6.2.0", ANY_ADDED)
                .history("7.0.0", UPPERCASE_ADDED)
                .deprecated("6.2.0", "`GEOSEARCH` with the `BYRADIUS` and `FROMMEMBER` arguments"));

    private GeoSearchCommands() {}

    private static void search(SlotCall call, Form form) {
        GeoQuery query = new GeoQuery(call, form);
        try (GeoMatches matches = new GeoMatches(call)) {
            if (query.source != null) {
                find(query, query.source, matches);
            }
            matches.end();
            long count = query.count == 0 ? matches.count() : Math.min(query.count, matches.count());
            if (query.ascending || query.descending) {
                matches.sort(query.descending, count);
            }
            if (query.storeArg > 0) {
                store(call, query, matches, count, form.isSearch() ? "geosearchstore" : "georadiusstore");
            } else {
                reply(call, query, matches, count);
            }
        }
    }

    private static void find(GeoQuery query, SortedSetValue set, GeoMatches matches) {
        GeoShape shape = query.shape();
        long enough = query.any ? query.count : Long.MAX_VALUE;
        for (GeoCell cell : shape.cells()) {
            SortedSetCursor members = set.betweenScores((double) cell.score(), (double) cell.scoreBehind());
            while (matches.count() < enough && members.next()) {
                double score = members.score();
                double meters = shape.metersIfInside(GeoCell.ofScore(score).centre());
                if (!Double.isNaN(meters)) {
                    matches.add(members.member(), score, members.expiryMs(), meters);
                }
            }
        }
    }

    private static void reply(SlotCall call, GeoQuery query, GeoMatches matches, long count) {
        int parts = 1 + (query.withDistance ? 1 : 0) + (query.withScore ? 1 : 0) + (query.withPosition ? 1 : 0);
        call.reply().array(count);
        for (long i = 0; i < count; i++) {
            if (parts > 1) {
                call.reply().array(parts);
            }
            PackedElement member = matches.member(i);
            member.reply(call.reply());
            if (query.withDistance) {
                GeoReply.distance(call, matches.meters(i) / query.unit.meters);
            }
            if (query.withScore) {
                call.reply().integer((long) matches.score(i));
            }
            if (query.withPosition) {
                GeoReply.position(call, GeoCell.ofScore(matches.score(i)).centre());
            }
        }
    }

    private static double distance(GeoQuery query, double score) {
        return query.shape().centre().exactMetersTo(GeoCell.ofScore(score).centre()) / query.unit.meters;
    }

    private static void store(SlotCall call, GeoQuery query, GeoMatches matches, long count, String event) {
        try (SortedSetResult result = new SortedSetResult(call)) {
            for (long i = 0; i < count; i++) {
                double score = query.storesDistance ? distance(query, matches.score(i)) : matches.score(i);
                result.put(matches.member(i), score, matches.expiryMs(i));
            }
            // The distances of Redis and Valkey depend on their processors.
            if (query.isNew() || (call.recording() && !call.allows(FeatureLevel.V0_7_0))) {
                result.repeatMembers();
            }
            result.store(query.storeArg, event);
            // as in Redis, each stored member counts as a change
            call.changedMany(Math.max(0, count - 1));
        }
    }
}
