package io.granary.modules.json.path;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A parsed path.
 *
 * @param legacy whether commands reply one value instead of an array
 */
public record JsonPath(boolean legacy, List<Step> steps) {

    /** The path of a request without one: the root, as a legacy path. */
    public static final JsonPath LEGACY_ROOT = new JsonPath(true, List.of());

    /** Whether the path is the root. */
    public boolean isRoot() {
        return steps.isEmpty();
    }

    /** Whether the path selects at most one value in any document. */
    public boolean isDefinite() {
        for (Step step : steps) {
            if (!step.isDefinite()) {
                return false;
            }
        }
        return true;
    }

    /** The name at the end of the path, or null if it ends with another step. */
    public byte @Nullable [] lastName() {
        return !steps.isEmpty() && steps.getLast() instanceof Step.Names names ? names.names().getFirst() : null;
    }

    /** The path without its last step. */
    public JsonPath parent() {
        return new JsonPath(legacy, steps.subList(0, steps.size() - 1));
    }
}
