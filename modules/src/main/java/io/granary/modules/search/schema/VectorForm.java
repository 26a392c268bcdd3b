package io.granary.modules.search.schema;

import io.granary.modules.vector.graph.Metric;
import io.granary.slots.command.CommandException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The vectors of a field.
 *
 * @param links M
 * @param construction EF_CONSTRUCTION
 * @param effort EF_RUNTIME; 0 if it is not given
 * @param quantized whether an option asks for quantization. The vectors keep their precision nevertheless
 */
public record VectorForm(
        Algorithm algorithm, Component component, int dimension, Metric metric, int links, int construction, int effort,
        boolean quantized) {

    /** The most components. */
    public static final int DIMENSION_MAX = 32768;

    private static final int LINKS_DEFAULT = 16;
    private static final int LINKS_MAX = 1024;
    private static final int CONSTRUCTION_DEFAULT = 200;

    public enum Algorithm {
        FLAT("INITIAL_CAP", "BLOCK_SIZE"),
        HNSW("INITIAL_CAP", "BLOCK_SIZE", "EPSILON", "M", "EF_CONSTRUCTION", "EF_RUNTIME", "COMPRESSION", "TRAINING_THRESHOLD"),
        /** Uses the graph of HNSW. */
        SVS_VAMANA(
            "EPSILON", "COMPRESSION", "TRAINING_THRESHOLD", "REDUCE", "GRAPH_MAX_DEGREE", "CONSTRUCTION_WINDOW_SIZE", "SEARCH_WINDOW_SIZE");

        /** A regular expression for the names of its options. */
        private final String options;

        Algorithm(String... options) {
            this.options = "TYPE|DIM|DISTANCE_METRIC|" + String.join("|", options);
        }

        String text() {
            return name().replace('_', '-');
        }
    }

    /** The type of a component in the bytes of a vector. */
    public enum Component {
        FLOAT32(4),
        FLOAT64(8),
        FLOAT16(2),
        BFLOAT16(2),
        INT8(1),
        UINT8(1);

        public final int bytes;

        Component(int bytes) {
            this.bytes = bytes;
        }
    }

    /** The number of bytes of a vector in a hash and in a query. */
    public int bytes() {
        return dimension * component.bytes;
    }

    /** Parses what follows the word VECTOR. */
    static VectorForm parse(Words words) {
        String name = words.take("vector similarity algorithm", "an argument").toUpperCase(Locale.ROOT);
        Algorithm algorithm = Stream.of(Algorithm.values()).filter(each -> each.text().equals(name)).findAny()
            .orElseThrow(() -> new CommandException("Bad arguments for vector similarity algorithm: " + name + " is not supported"));
        Words options = new Words(words.list("vector similarity number of parameters"));
        if (options.left() % 2 != 0) {
            throw new CommandException("Bad number of arguments for vector similarity index: got " + options.left()
                    + " but expected even number");
        }
        @Nullable Component component = null;
        @Nullable Metric metric = null;
        int dimension = 0;
        int links = LINKS_DEFAULT;
        int construction = CONSTRUCTION_DEFAULT;
        int effort = 0;
        boolean quantized = false;
        while (options.hasNext()) {
            String option = options.take(name, "an option").toUpperCase(Locale.ROOT);
            String about = "vector similarity " + name + " index " + option;
            if (!option.matches(algorithm.options)) {
                throw new CommandException("Bad arguments for algorithm " + name + ": " + option);
            }
            switch (option) {
                case "TYPE" -> component = one(Component.values(), options, about);
                case "DIM" -> dimension = options.number(about, 1, DIMENSION_MAX);
                case "DISTANCE_METRIC" -> metric = one(Metric.values(), options, about);
                case "M" -> links = options.number(about, 1, LINKS_MAX);
                // the lowest layer of the graph has twice as many links as the others
                case "GRAPH_MAX_DEGREE" -> links = Math.ceilDiv(options.number(about, 1, 2 * LINKS_MAX), 2);
                case "EF_CONSTRUCTION", "CONSTRUCTION_WINDOW_SIZE" -> construction = options.number(about, 1, Integer.MAX_VALUE);
                case "EF_RUNTIME", "SEARCH_WINDOW_SIZE" -> effort = options.number(about, 1, Integer.MAX_VALUE);
                case "COMPRESSION", "TRAINING_THRESHOLD" -> {
                    String value = options.take(about, "an argument");
                    if (algorithm == Algorithm.HNSW && !value.matches(option.equals("COMPRESSION") ? "(?i)SQ8" : "\\d+")) {
                        throw new CommandException("Bad arguments for " + about + ": Invalid argument");
                    }
                    quantized = true;
                }
                // hints about memory, which has another form here, and EPSILON: a search for a range finds all vectors
                default -> options.take(about, "an argument");
            }
        }
        return new VectorForm(
                algorithm, given(component, name, "TYPE"), given(dimension == 0 ? null : dimension, name, "DIM"),
                given(metric, name, "DISTANCE_METRIC"), links, construction, effort, quantized);
    }

    private static <T> T given(@Nullable T value, String algorithm, String option) {
        if (value == null) {
            throw new CommandException(
                    "Missing mandatory parameter: cannot create " + algorithm + " index without specifying " + option + " argument");
        }
        return value;
    }

    private static <E extends Enum<E>> E one(E[] values, Words options, String about) {
        String word = options.take(about, "an argument");
        for (E each : values) {
            if (each.name().equalsIgnoreCase(word)) {
                return each;
            }
        }
        throw new CommandException("Bad arguments for " + about + ": Invalid argument");
    }

    /** The facts of FT.INFO: names and values, which are texts or integers. */
    public List<Object> facts() {
        List<Object> facts = new ArrayList<>(List.of(
                "algorithm", algorithm.text(), "data_type", component.name(), "dim", dimension, "distance_metric", metric.name()));
        if (algorithm == Algorithm.HNSW) {
            facts.addAll(List.of("M", links, "ef_construction", construction));
        } else if (algorithm == Algorithm.SVS_VAMANA) {
            facts.addAll(List.of("graph_max_degree", 2 * links, "construction_window_size", construction));
        }
        return facts;
    }
}
