package io.granary.modules.vector;

import static io.granary.slots.command.CommandFlag.DENYOOM;
import static io.granary.slots.command.CommandFlag.FAST;
import static io.granary.slots.command.CommandFlag.WRITE;
import static io.granary.slots.command.KeyFlag.DELETE;
import static io.granary.slots.command.KeyFlag.INSERT;
import static io.granary.slots.command.KeyFlag.RW;
import static io.granary.slots.command.KeyFlag.UPDATE;

import io.granary.modules.vector.graph.ChosenLinks;
import io.granary.modules.vector.graph.GraphHeader;
import io.granary.modules.vector.graph.VectorGraph;
import io.granary.resp.Request;
import io.granary.slots.command.Arguments;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.Errors;
import io.granary.slots.command.FeatureLevel;
import io.granary.slots.command.Group;
import io.granary.slots.command.SlotCall;
import io.granary.slots.memory.MemoryExhaustedException;
import io.granary.slots.packed.NativeBytes;
import java.util.List;

/** The commands that change vector sets. */
public final class VectorCommands {

    public static final List<Command<SlotCall>> TABLE = Command.family(
            Group.VECTOR_SET,
        Command.of("VADD", "key [REDUCE dim:integer] <FP32 | VALUES> vector:string element:string [CAS] [NOQUANT | BIN | Q8]"
                                + " [EF build-exploration-factor:integer] [SETATTR attributes:string] [M numlinks:integer]",
                        VectorCommands::add)
                .doc("8.0.0", "O(log(N)) where N is the number of elements in the vector set.",
                        "Adds an element to a vector set, or replaces its vector.")
                .flags(WRITE, DENYOOM)
                .keys(RW, INSERT)
                .since(FeatureLevel.V0_7_0),
        Command.of("VREM", "key element:string", VectorCommands::remove)
                .doc("8.0.0", "O(log(N)) where N is the number of elements in the vector set.", "Removes an element from a vector set.")
                .flags(WRITE)
                .keys(RW, DELETE)
                .since(FeatureLevel.V0_7_0),
        Command.of("VSETATTR", "key element:string json:string", VectorCommands::setAttributes)
                .doc("8.0.0", "O(1)", "Sets or removes the JSON attributes of an element.")
                .flags(WRITE, FAST)
                .keys(RW, UPDATE)
                .since(FeatureLevel.V0_7_0));

    /** The most factors of a projection. A larger one would keep other clients waiting. */
    private static final int PROJECTION_MAX = 1 << 24;

    /** The most bytes of an element's name and attributes together. */
    private static final long TEXT_MAX = 1 << 30;

    private static final int RECORD_BUFFER = 0;

    private VectorCommands() {}

    // -- VADD

    private static void add(SlotCall call) {
        int reduced = 0;
        int first = 2;
        if (call.argc() > 4 && call.is(2, "REDUCE")) {
            reduced = (int) Arguments.between(1, GraphHeader.DIMENSION_MAX, call.request(), 3, InputVector.INVALID);
            first = 4;
        }
        InputVector vector = InputVector.of(call, first);
        if (reduced > vector.components().length) {
            throw InputVector.INVALID;
        }
        int element = vector.next();
        if (element >= call.argc()) {
            throw Errors.wrongArity("VADD");
        }
        AddOptions options = AddOptions.of(call, element + 1);
        requireText(call, element, options.attributes);
        VectorGraph graph = VectorSetValue.write(call);
        if (graph == null) {
            graph = create(call, vector.components().length, reduced, options);
        } else {
            requireSameForm(graph.header(), vector.components().length, reduced, options);
        }
        float[] components = reduced > 0 ? graph.project(vector.components()) : vector.components();
        boolean noting = options.known == null && call.recording();
        if (noting) {
            options.known = ChosenLinks.toNote();
        }
        boolean added;
        try {
            added = put(call, graph, components, element, options);
        } catch (MemoryExhaustedException e) {
            if (graph.size() == 0) {
                VectorSetValue.removeKey(call);
            }
            throw e;
        }
        call.changed(1, null);
        if (noting && options.known != null && !options.known.isEmpty()) {
            AddOptions.tellWithLinks(call, options.quantization, options.known, call.buffer(RECORD_BUFFER));
        }
        call.reply().bool(added);
    }

    private static void requireText(SlotCall call, int element, int attributes) {
        long length = (long) call.request().length(element) + (attributes > 0 ? call.request().length(attributes) : 0);
        if (length > TEXT_MAX) {
            throw Errors.STRING_TOO_LONG;
        }
    }

    private static VectorGraph create(SlotCall call, int dimension, int reduced, AddOptions options) {
        if (reduced > 0 && (long) reduced * dimension > PROJECTION_MAX && !call.settings().streamed()) {
            throw new CommandException("ERR the projection needs more than " + PROJECTION_MAX + " factors");
        }
        NativeBytes header = call.buffer(RECORD_BUFFER);
        GraphHeader.write(header, new GraphHeader.Form(
                options.quantization, options.links, reduced > 0 ? reduced : dimension, reduced > 0 ? dimension : 0));
        return VectorSetValue.create(call, header);
    }

    /** Checks that the set has the form that a client asks for, in the order of Redis. */
    private static void requireSameForm(GraphHeader header, int dimension, int reduced, AddOptions options) {
        if (header.form().quantization() != options.quantization) {
            throw new CommandException("ERR asked quantization mismatch with existing vector set");
        }
        if (header.form().links() != options.links) {
            throw new CommandException("ERR asked M value mismatch with existing vector set");
        }
        boolean projected = header.form().inputDimension() > 0;
        if (header.form().dimension() != (projected ? reduced : dimension)) {
            throw dimensionMismatch(dimension, header);
        }
        if (reduced > 0 && !projected) {
            throw new CommandException("ERR cannot add projection to existing set without projection");
        }
        if (projected) {
            requireInput(dimension, header);
        }
    }

    static CommandException dimensionMismatch(int dimension, GraphHeader header) {
        return new CommandException("ERR Vector dimension mismatch - got " + dimension + " but set has " + header.form().dimension());
    }

    static void requireInput(int dimension, GraphHeader header) {
        if (dimension != header.form().inputDimension()) {
            throw new CommandException("ERR Input dimension mismatch for projection - got " + dimension + " but projection expects "
                    + header.form().inputDimension());
        }
    }

    /** Adds an element, or replaces its vector. Returns whether it is new. */
    private static boolean put(SlotCall call, VectorGraph graph, float[] vector, int element, AddOptions options) {
        Request request = call.request();
        float norm = InputVector.norm(vector);
        float[] unit = InputVector.unit(vector, norm);
        int number = graph.find(request.bytes(), request.offset(element), request.length(element));
        if (number < 0) {
            NativeBytes record = call.buffer(RECORD_BUFFER);
            record.append(request.bytes(), request.offset(element), request.length(element));
            if (options.attributes > 0) {
                record.append(request.bytes(), request.offset(options.attributes), request.length(options.attributes));
            }
            graph.add(record, request.length(element), unit, norm, options.candidates, options.known);
            return true;
        }
        graph.own(number);
        if (options.attributes > 0) {
            graph.attributes(
                    number, request.bytes(), request.offset(options.attributes), request.length(options.attributes));
        }
        graph.move(number, unit, norm, options.candidates, options.known);
        return false;
    }

    // -- VREM and VSETATTR

    private static void remove(SlotCall call) {
        VectorGraph graph = VectorSetValue.write(call);
        int number = graph == null ? -1 : find(call, graph);
        if (graph != null && number > 0) {
            if (graph.size() == 1) {
                VectorSetValue.removeKey(call);
                call.changed(1, "del");
            } else {
                graph.remove(number);
                call.changed(1, null);
            }
        }
        call.reply().bool(number > 0);
    }

    /** The number of the element that the second argument names; -1 if there is none. */
    static int find(SlotCall call, VectorGraph graph) {
        Request request = call.request();
        return graph.find(request.bytes(), request.offset(2), request.length(2));
    }

    private static void setAttributes(SlotCall call) {
        requireText(call, 2, 3);
        VectorGraph graph = VectorSetValue.write(call);
        int number = graph == null ? -1 : find(call, graph);
        if (graph != null && number > 0) {
            Request request = call.request();
            graph.attributes(number, request.bytes(), request.offset(3), request.length(3));
            call.changed(1, null);
        }
        call.reply().bool(number > 0);
    }
}
