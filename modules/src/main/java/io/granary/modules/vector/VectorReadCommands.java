package io.granary.modules.vector;

import static io.granary.slots.command.CommandFlag.FAST;
import static io.granary.slots.command.CommandFlag.READONLY;
import static io.granary.slots.command.KeyFlag.ACCESS;
import static io.granary.slots.command.KeyFlag.RO;

import io.granary.modules.vector.graph.GraphHeader;
import io.granary.modules.vector.graph.Quantization;
import io.granary.modules.vector.graph.VectorGraph;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.Errors;
import io.granary.slots.command.Group;
import io.granary.slots.command.SlotCall;
import java.util.List;

/** The commands that describe a vector set or one of its elements. */
public final class VectorReadCommands {

    public static final List<Command<SlotCall>> TABLE = Command.family(
            Group.VECTOR_SET,
        Command.of("VCARD", "key", VectorReadCommands::card)
                .doc("8.0.0", "O(1)", "Returns the number of elements in a vector set.")
                .flags(READONLY, FAST)
                .keys(RO),
        Command.of("VDIM", "key", VectorReadCommands::dimension)
                .doc("8.0.0", "O(1)", "Returns the dimension of the vectors in a vector set.")
                .flags(READONLY, FAST)
                .keys(RO),
        Command.of("VISMEMBER", "key element:string", VectorReadCommands::isMember)
                .doc("8.2.0", "O(log(N)) where N is the number of elements in the vector set.",
                        "Tells whether an element is in a vector set.")
                .flags(READONLY)
                .keys(RO),
        Command.of("VEMB", "key element:string [RAW]", VectorReadCommands::embedding)
                .doc("8.0.0", "O(D) where D is the dimension of the vector.", "Returns the vector of an element.")
                .flags(READONLY, FAST)
                .keys(RO, ACCESS),
        Command.of("VGETATTR", "key element:string", VectorReadCommands::attributes)
                .doc("8.0.0", "O(1)", "Returns the JSON attributes of an element.")
                .flags(READONLY, FAST)
                .keys(RO, ACCESS),
        Command.of("VLINKS", "key element:string [WITHSCORES]", VectorReadCommands::links)
                .doc("8.0.0", "O(1)", "Returns the neighbours of an element in each layer of the graph.")
                .flags(READONLY, FAST)
                .keys(RO, ACCESS),
        Command.of("VINFO", "key", VectorReadCommands::info)
                .doc("8.0.0", "O(1)", "Returns information about a vector set.")
                .flags(READONLY, FAST)
                .keys(RO));

    private VectorReadCommands() {}

    private static void card(SlotCall call) {
        VectorGraph graph = VectorSetValue.read(call);
        call.reply().integer(graph == null ? 0 : graph.size());
    }

    private static void dimension(SlotCall call) {
        VectorGraph graph = VectorSetValue.read(call);
        if (graph == null) {
            throw new CommandException("ERR key does not exist");
        }
        call.reply().integer(graph.header().form().dimension());
    }

    private static void isMember(SlotCall call) {
        VectorGraph graph = VectorSetValue.read(call);
        call.reply().bool(graph != null && VectorCommands.find(call, graph) > 0);
    }

    private static void embedding(SlotCall call) {
        for (int i = 3; i < call.argc(); i++) {
            if (!call.is(i, "RAW")) {
                throw new CommandException("ERR invalid option");
            }
        }
        VectorGraph graph = VectorSetValue.read(call);
        int number = graph == null ? -1 : VectorCommands.find(call, graph);
        if (graph == null || number < 0) {
            call.reply().nullBulk();
        } else if (call.argc() > 3) {
            raw(call, graph, number);
        } else {
            float[] vector = graph.vector(number);
            call.reply().array(vector.length);
            for (float component : vector) {
                call.reply().dbl(component);
            }
        }
    }

    private static void raw(SlotCall call, VectorGraph graph, int number) {
        Quantization quantization = graph.header().form().quantization();
        call.reply().array(quantization == Quantization.Q8 ? 4 : 3);
        call.reply().status(quantization.text());
        call.reply().bulk(graph.memory(), graph.storedVector(number), quantization.vectorBytes(graph.header().form().dimension()));
        call.reply().dbl(graph.norm(number));
        if (quantization == Quantization.Q8) {
            call.reply().dbl(graph.range(number));
        }
    }

    private static void attributes(SlotCall call) {
        VectorGraph graph = VectorSetValue.read(call);
        int number = graph == null ? -1 : VectorCommands.find(call, graph);
        if (graph == null || number < 0) {
            call.reply().nullBulk();
        } else {
            replyAttributes(call, graph, number);
        }
    }

    static void replyAttributes(SlotCall call, VectorGraph graph, int number) {
        int length = graph.attributesLength(number);
        if (length == 0) {
            call.reply().nullBulk();
        } else {
            call.reply().bulk(graph.memory(), graph.attributesOffset(number), length);
        }
    }

    static void replyName(SlotCall call, VectorGraph graph, int number) {
        call.reply().bulk(graph.memory(), graph.nameOffset(number), graph.nameLength(number));
    }

    // -- the graph

    private static void links(SlotCall call) {
        boolean withScores = call.argc() == 4 && call.is(3, "WITHSCORES");
        if (call.argc() > 4 || (call.argc() == 4 && !withScores)) {
            throw Errors.wrongArity("VLINKS");
        }
        VectorGraph graph = VectorSetValue.read(call);
        int number = graph == null ? -1 : VectorCommands.find(call, graph);
        if (graph == null || number < 0) {
            call.reply().nullBulk();
            return;
        }
        call.reply().array(graph.layer(number) + 1L);
        for (int layer = graph.layer(number); layer >= 0; layer--) {
            int[] neighbours = graph.neighbours(number, layer);
            if (withScores) {
                call.reply().map(neighbours.length);
            } else {
                call.reply().array(neighbours.length);
            }
            for (int neighbour : neighbours) {
                replyName(call, graph, neighbour);
                if (withScores) {
                    call.reply().dbl((float) (1 - graph.distance(number, neighbour) / 2.0));
                }
            }
        }
    }

    private static void info(SlotCall call) {
        VectorGraph graph = VectorSetValue.read(call);
        if (graph == null) {
            call.reply().nullArray();
            return;
        }
        GraphHeader header = graph.header();
        call.reply().map(9);
        call.reply().status("quant-type");
        call.reply().status(header.form().quantization().text());
        fact(call, "hnsw-m", header.form().links());
        fact(call, "vector-dim", header.form().dimension());
        fact(call, "projection-input-dim", header.form().inputDimension());
        fact(call, "size", graph.size());
        fact(call, "max-level", header.top());
        fact(call, "attributes-count", header.attributes());
        fact(call, "vset-uid", graph.uid());
        fact(call, "hnsw-max-node-uid", header.added());
    }

    private static void fact(SlotCall call, String name, long value) {
        call.reply().status(name);
        call.reply().integer(value);
    }
}
