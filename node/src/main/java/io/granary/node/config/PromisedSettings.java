package io.granary.node.config;

import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The three settings that {@code cluster-promise} raises. The promise is a lower bound: a node keeps a stronger value of its own, and gets
 * its own values back when the promise ends. CONFIG REWRITE does not write a raised value. The monitor of the configuration guards this.
 */
public final class PromisedSettings {

    private static final String QUORUM = "cluster-write-quorum";
    private static final String READS = "cluster-linearizable-reads";
    private static final String EXCLUSION = "cluster-replica-exclusion";
    private static final List<String> NAMES = List.of(QUORUM, READS, EXCLUSION);
    /** The values of these settings, the weakest first. */
    private static final List<String> STRENGTHS = List.of("no", "yes", "majority", "zones");

    private final Configuration configuration;
    private final Map<String, Raised> raised = new HashMap<>();
    private Map<String, String> least = Map.of();

    /** A value of the node, and the one that the promise has put in its place. */
    private record Raised(String from, String to) {}

    PromisedSettings(Configuration configuration) {
        this.configuration = configuration;
    }

    /** Gives the settings the values for a promise, all at once, and then calls their listeners. */
    void follow(Promise promise, boolean primary) throws BadValueException {
        least = switch (promise) {
            case OFF -> Map.of();
            case PREPARING -> primary ? Map.of(QUORUM, "majority") : Map.of();
            case ON -> Map.of(QUORUM, "majority", READS, "yes", EXCLUSION, "yes");
            case ZONES -> Map.of(QUORUM, "zones", READS, "yes", EXCLUSION, "yes");
        };
        Set<ChangeListener> listeners = new LinkedHashSet<>();
        for (String name : NAMES) {
            Setting setting = configuration.existing(name);
            String own = own(name);
            // reads that the node has asked for itself keep the quorum that they need
            String bound = least.getOrDefault(name, name.equals(QUORUM) && own(READS).equals("yes") ? "majority" : "no");
            String value = isWeaker(own, bound) ? bound : own;
            raised.put(name, new Raised(own, value));
            if (!value.equals(setting.raw())) {
                setting.assign(value);
                setting.listeners().forEach(listeners::add);
            }
        }
        for (ChangeListener listener : listeners) {
            listener.changed();
        }
        // last, because tools take this value as the proof that the others are in force
        Setting position = configuration.existing(Promise.DIRECTIVE);
        if (!promise.word().equals(position.raw())) {
            position.assign(promise.word());
            position.callListeners();
        }
    }

    /** The value that the node would have without the promise. */
    private String own(String name) {
        String present = configuration.existing(name).raw();
        Raised known = raised.get(name);
        return known != null && known.to().equals(present) ? known.from() : present;
    }

    /** As {@link Configuration#deferToPromise}. */
    boolean defer(String name, String value) {
        String bound = least.get(name);
        if (bound == null || !STRENGTHS.contains(value) || isWeaker(bound, value)) {
            return false;
        }
        raised.put(name, new Raised(value, configuration.existing(name).raw()));
        return true;
    }

    /** Why the present values break the promise; null if they keep it. */
    @Nullable String breach() {
        return NAMES.stream().filter(name -> isWeaker(configuration.existing(name).raw(), least.getOrDefault(name, "no"))).findFirst()
                .map(name -> "the promise of this cluster needs " + name + " " + least.get(name) + "; 'granary promise off' ends it")
                .orElse(null);
    }

    /** Compares two values of one of these settings. */
    public static boolean isWeaker(String value, String other) {
        return STRENGTHS.indexOf(value) < STRENGTHS.indexOf(other);
    }
}
