package io.granary.modules.search.index;

import io.granary.modules.search.query.VectorOptions;
import io.granary.modules.search.schema.VectorForm;
import io.granary.modules.search.schema.VectorForm.Algorithm;
import io.granary.slots.command.CommandException;
import java.util.Map;

/** Refuses options of KNN that do not fit the index, and reads the others. */
final class VectorOptionCheck {

    private static final String EFFORT = "ef_runtime";
    private static final String WINDOW = "search_window_size";

    private VectorOptionCheck() {}

    /** @param unfiltered whether the search has no filter */
    static void check(VectorOptions options, VectorForm form, boolean unfiltered) {
        for (Map.Entry<String, String> option : options.algorithm().entrySet()) {
            switch (option.getKey()) {
                case EFFORT -> require(form.algorithm() == Algorithm.HNSW);
                case "epsilon" -> require(form.algorithm() != Algorithm.FLAT);
                case WINDOW, "use_search_history", "search_buffer_capacity" -> require(form.algorithm() == Algorithm.SVS_VAMANA);
                case "hybrid_policy", "batch_size" -> {
                    if (unfiltered) {
                        throw new CommandException("Error parsing vector similarity parameters: hybrid query attributes were sent for a "
                                + "non-hybrid query");
                    }
                }
                case "shard_k_ratio" -> { }
                default -> require(false);
            }
        }
        effort(options, form);
    }

    private static void require(boolean isKnown) {
        if (!isKnown) {
            throw new CommandException("Error parsing vector similarity parameters: Invalid option");
        }
    }

    /** EF_RUNTIME of the query or of the index; 0 if neither is given. */
    static int effort(VectorOptions options, VectorForm form) {
        String given = options.algorithm().get(form.algorithm() == Algorithm.SVS_VAMANA ? WINDOW : EFFORT);
        if (given == null) {
            return form.effort();
        }
        try {
            int effort = Integer.parseInt(given);
            if (effort > 0) {
                return effort;
            }
        } catch (NumberFormatException _) {
            // refused below
        }
        throw new CommandException("Error parsing vector similarity parameters: Invalid value was given");
    }
}
