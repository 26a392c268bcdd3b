package io.granary.slots.geo;

import io.granary.slots.command.CommandException;
import io.granary.slots.command.Errors;
import io.granary.slots.command.SlotCall;
import java.util.Arrays;
import java.util.function.Supplier;

/** A unit of length. */
public enum GeoUnit {
    M(1),
    KM(1000),
    FT(0.3048),
    MI(1609.34);

    public final double meters;

    GeoUnit(double meters) {
        this.meters = meters;
    }

    /** The unit that an argument names. */
    static GeoUnit of(SlotCall call, int arg) {
        return of(call.request().toText(arg), () -> Errors.err("unsupported unit provided. please use M, KM, FT, MI"));
    }

    public static GeoUnit of(String name, Supplier<CommandException> unknown) {
        return Arrays.stream(values()).filter(unit -> unit.name().equalsIgnoreCase(name)).findFirst().orElseThrow(unknown);
    }
}
