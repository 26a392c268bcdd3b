package io.granary.slots.geo;

import io.granary.slots.command.ExtendedDouble;
import io.granary.slots.command.SlotCall;
import java.math.BigDecimal;

/** Writes distances and positions in the format of Redis. */
final class GeoReply {

    private static final int DECIMALS = 4;
    private static final double SCALE = 10_000;

    private GeoReply() {}

    /** Replies a distance with four decimals. */
    static void distance(SlotCall call, double distance) {
        long scaled = (long) Math.rint(distance * SCALE);
        call.reply().bulk(BigDecimal.valueOf(scaled, DECIMALS).toPlainString());
    }

    /** Replies longitude and latitude. */
    static void position(SlotCall call, GeoPosition position) {
        call.reply().array(2);
        call.reply().dbl(ExtendedDouble.of(position.longitude()).toString());
        call.reply().dbl(ExtendedDouble.of(position.latitude()).toString());
    }
}
