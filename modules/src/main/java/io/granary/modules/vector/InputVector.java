package io.granary.modules.vector;

import static io.granary.slots.memory.Layouts.INT;

import io.granary.modules.vector.graph.GraphHeader;
import io.granary.resp.Request;
import io.granary.slots.command.Arguments;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.SlotCall;
import io.granary.slots.packed.DoubleParser;

/**
 * A vector in the arguments of a command: {@code FP32 blob} or {@code VALUES n v1 .. vn}.
 *
 * @param components all of them are finite
 * @param next the argument after the vector
 */
record InputVector(float[] components, int next) {

    static final CommandException INVALID = new CommandException("ERR invalid vector specification");

    /** Reads the vector that begins at an argument. */
    static InputVector of(SlotCall call, int first) {
        Request request = call.request();
        if (first + 1 >= call.argc()) {
            throw INVALID;
        }
        if (call.is(first, "FP32")) {
            return new InputVector(requireFinite(call, floats(request, first + 1)), first + 2);
        }
        if (call.is(first, "VALUES")) {
            int most = Math.min(GraphHeader.DIMENSION_MAX, call.argc() - first - 2);
            int dimension = (int) Arguments.between(1, most, request, first + 1, INVALID);
            return new InputVector(requireFinite(call, decimals(request, first + 2, dimension)), first + 2 + dimension);
        }
        throw INVALID;
    }

    private static float[] floats(Request request, int argument) {
        int length = request.length(argument);
        if (length < Float.BYTES || length % Float.BYTES != 0 || length / Float.BYTES > GraphHeader.DIMENSION_MAX) {
            throw INVALID;
        }
        float[] components = new float[length / Float.BYTES];
        for (int i = 0; i < components.length; i++) {
            components[i] = Float.intBitsToFloat(request.bytes().get(INT, request.offset(argument) + (long) i * Float.BYTES));
        }
        return components;
    }

    private static float[] decimals(Request request, int first, int dimension) {
        float[] components = new float[dimension];
        for (int i = 0; i < dimension; i++) {
            double component = DoubleParser.parseStrictly(request.bytes(), request.offset(first + i), request.length(first + i));
            if (Double.isNaN(component)) {
                throw INVALID;
            }
            components[i] = (float) component;
        }
        return components;
    }

    /**
     * Redis accepts NaN and infinity, which have no distance from other vectors. Clients get an error. A command that a primary has
     * run must not fail, so such a component then counts as 0.
     */
    private static float[] requireFinite(SlotCall call, float[] components) {
        for (int i = 0; i < components.length; i++) {
            if (!Float.isFinite(components[i])) {
                if (!call.settings().streamed()) {
                    throw INVALID;
                }
                components[i] = 0;
            }
        }
        return components;
    }

    /** The length of a vector. A vector of zeros has the length 1, as in Redis, because no division can change it. */
    static float norm(float[] vector) {
        double sum = 0;
        for (float component : vector) {
            sum += (double) component * component;
        }
        return sum == 0 ? 1 : (float) Math.clamp(Math.sqrt(sum), Float.MIN_VALUE, Float.MAX_VALUE);
    }

    /** A vector with the same direction and the length 1. */
    static float[] unit(float[] vector, float norm) {
        float[] unit = new float[vector.length];
        for (int i = 0; i < unit.length; i++) {
            unit[i] = (float) ((double) vector[i] / norm);
        }
        return unit;
    }
}
