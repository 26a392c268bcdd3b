package io.granary.slots.geo;

import io.granary.resp.Request;
import io.granary.slots.command.Arguments;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.Errors;
import io.granary.slots.command.KeyFlag;
import io.granary.slots.command.KeyOption;
import io.granary.slots.command.KeyVisitor;
import io.granary.slots.command.SlotCall;
import io.granary.slots.sortedset.SortedSetValue;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The arguments of a command that searches an area. The checks have the same order as in Redis's geo.c. */
final class GeoQuery {

    private static final CommandException NO_SUCH_MEMBER = Errors.err("could not decode requested zset member");
    private static final CommandException NO_RADIUS = Errors.err("need numeric radius");
    private static final CommandException NO_WIDTH = Errors.err("need numeric width");
    private static final CommandException NO_HEIGHT = Errors.err("need numeric height");
    private static final KeyOption STORE = new KeyOption(List.of("STORE", "STOREDIST"), List.of("COUNT"), List.of());

    private final SlotCall call;
    private final Form form;

    /** The sorted set that is searched, or null if there is none. */
    final @Nullable SortedSetValue source;

    private @Nullable GeoPosition centre;
    /** Whether the centre is the position of a member. This member may be missing. */
    private boolean fromMember;
    private boolean fromPosition;

    private double radius = Double.NaN;
    private double width = Double.NaN;
    private double height = Double.NaN;
    private @Nullable List<GeoPosition> corners;

    GeoUnit unit = GeoUnit.M;
    boolean withDistance;
    boolean withScore;
    boolean withPosition;
    /** Whether the nearest members come first, or the farthest. If both are false, the order does not matter. */
    boolean ascending;
    boolean descending;
    /** The maximum number of members in the result; 0 for all. */
    long count;
    /** Whether the result may contain any members in the area, and not necessarily the nearest. */
    boolean any;

    /** The key where the result is stored, or 0. */
    final int storeArg;
    boolean storesDistance;

    /** The arguments that a command accepts. */
    enum Form {
        GEORADIUS(6, 1, true),
        GEORADIUS_RO(6, 1, false),
        GEORADIUSBYMEMBER(5, 1, true),
        GEORADIUSBYMEMBER_RO(5, 1, false),
        GEOSEARCH(2, 1, false),
        GEOSEARCHSTORE(3, 2, false);

        /** The first option. */
        final int options;
        final int sourceArg;
        /** Whether there are the options STORE and STOREDIST with a key. */
        final boolean mayStore;

        Form(int options, int sourceArg, boolean mayStore) {
            this.options = options;
            this.sourceArg = sourceArg;
            this.mayStore = mayStore;
        }

        /** The key where the result is stored, or 0. */
        int storeArg(Request request) {
            return this == GEOSEARCHSTORE ? 1 : mayStore ? STORE.last(request, options) : 0;
        }

        /** Finds the keys of a command with the option STORE. */
        int keys(Request request, KeyVisitor visitor) {
            visitor.visit(sourceArg, KeyFlag.RO.bit() | KeyFlag.ACCESS.bit());
            int target = storeArg(request);
            if (target == 0) {
                return 1;
            }
            visitor.visit(target, KeyFlag.OW.bit() | KeyFlag.UPDATE.bit());
            return 2;
        }

        boolean isSearch() {
            return this == GEOSEARCH || this == GEOSEARCHSTORE;
        }
    }

    GeoQuery(SlotCall call, Form form) {
        this.call = call;
        this.form = form;
        storeArg = form.storeArg(call.request());
        source = SortedSetValue.toRead(call, form.sourceArg);
        switch (form) {
            case GEORADIUS, GEORADIUS_RO -> {
                centre = GeoPosition.of(call, 2);
                readRadius(4);
            }
            case GEORADIUSBYMEMBER, GEORADIUSBYMEMBER_RO -> {
                if (source != null) {
                    readMember(2);
                    readRadius(3);
                }
            }
            case GEOSEARCH, GEOSEARCHSTORE -> { }
        }
        int next = form.options;
        while (next < call.argc()) {
            next = readOption(next);
        }
        check();
    }

    // -- arguments

    private void readMember(int arg) {
        fromMember = true;
        if (source != null) {
            centre = GeoCommands.position(call, source, arg);
            if (centre == null) {
                throw NO_SUCH_MEMBER;
            }
        }
    }

    private void readRadius(int arg) {
        radius = Arguments.decimal(call.request(), arg, NO_RADIUS);
        if (radius < 0) {
            throw Errors.err("radius cannot be negative");
        }
        unit = GeoUnit.of(call, arg + 1);
    }

    private void readBox(int arg) {
        Request request = call.request();
        width = Arguments.decimal(request, arg, NO_WIDTH);
        height = Arguments.decimal(request, arg + 1, NO_HEIGHT);
        if (height < 0 || width < 0) {
            throw Errors.err("height or width cannot be negative");
        }
        unit = GeoUnit.of(call, arg + 2);
    }

    /** Reads an option. Returns the index of the next argument. */
    private int readOption(int arg) {
        int behind = call.argc() - arg - 1;
        if (call.is(arg, "WITHDIST")) {
            withDistance = true;
        } else if (call.is(arg, "WITHHASH")) {
            withScore = true;
        } else if (call.is(arg, "WITHCOORD")) {
            withPosition = true;
        } else if (call.is(arg, "ANY")) {
            any = true;
        } else if (call.is(arg, "ASC") || call.is(arg, "DESC")) {
            ascending = call.is(arg, "ASC");
            descending = !ascending;
        } else if (call.is(arg, "COUNT") && behind >= 1) {
            count = call.integerArg(arg + 1);
            if (count <= 0) {
                throw Errors.err("COUNT must be > 0");
            }
            return arg + 2;
        } else if (form.mayStore && behind >= 1 && STORE.isKeyword(call.request(), arg)) {
            storesDistance = call.is(arg, "STOREDIST");
            return arg + 2;
        } else if (form == Form.GEOSEARCHSTORE && call.is(arg, "STOREDIST")) {
            storesDistance = true;
        } else {
            return readArea(arg, behind);
        }
        return arg + 1;
    }

    private int readArea(int arg, int behind) {
        if (form.isSearch()) {
            if (call.is(arg, "FROMMEMBER") && behind >= 1 && !fromPosition && corners == null) {
                readMember(arg + 1);
                return arg + 2;
            }
            if (call.is(arg, "FROMLONLAT") && behind >= 2 && !fromMember && corners == null) {
                centre = GeoPosition.of(call, arg + 1);
                fromPosition = true;
                return arg + 3;
            }
            if (call.is(arg, "BYRADIUS") && behind >= 2 && Double.isNaN(width) && corners == null) {
                readRadius(arg + 1);
                return arg + 3;
            }
            if (call.is(arg, "BYBOX") && behind >= 3 && Double.isNaN(radius) && corners == null) {
                readBox(arg + 1);
                return arg + 4;
            }
            boolean alone = !fromMember && !fromPosition && Double.isNaN(radius) && Double.isNaN(width);
            if (call.is(arg, "BYPOLYGON") && behind >= 2 && alone) {
                return readPolygon(arg + 1);
            }
        }
        throw Errors.SYNTAX;
    }

    /** Reads the number of corners and their positions. Returns the index of the next argument. */
    private int readPolygon(int arg) {
        int count = Arguments.integer32(call.request(), arg, Errors.err("invalid number of vertices"));
        int first = arg + 1;
        if (count < 3 || count > (call.argc() - first) / 2) {
            throw Errors.err("GEOSEARCH BYPOLYGON must have at least 3 vertices");
        }
        List<GeoPosition> read = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            read.add(GeoPosition.of(call, first + 2 * i));
        }
        corners = read;
        return first + 2 * count;
    }

    /** Whether the result is replicated instead of the query, because Redis 7.4 has no polygons. */
    boolean isNew() {
        return corners != null;
    }

    private void check() {
        if (storeArg > 0 && (withDistance || withScore || withPosition)) {
            throw Errors.err((form == Form.GEOSEARCHSTORE ? "GEOSEARCHSTORE" : "STORE option in GEORADIUS")
                    + " is not compatible with WITHDIST, WITHHASH and WITHCOORD options");
        }
        if (form.isSearch() && !fromMember && !fromPosition && corners == null) {
            throw Errors.err("exactly one of FROMMEMBER or FROMLONLAT can be specified for " + call.request().toText(0));
        }
        if (form.isSearch() && Double.isNaN(radius) && Double.isNaN(width) && corners == null) {
            throw Errors.err("exactly one of BYRADIUS and BYBOX can be specified for " + call.request().toText(0));
        }
        if (any && count == 0) {
            throw Errors.err("the ANY argument requires COUNT argument");
        }
        if (count > 0 && !any && !descending) {
            ascending = true;
        }
    }

    // -- the area

    /** The area to search. The source must exist. */
    GeoShape shape() {
        if (corners != null) {
            return GeoShape.Polygon.of(corners);
        }
        if (centre == null) {
            throw new IllegalStateException("an area without a centre");
        }
        return Double.isNaN(width)
                ? new GeoShape.Circle(centre, radius * unit.meters)
                : new GeoShape.Box(centre, width * unit.meters, height * unit.meters);
    }
}
