package io.granary.node.features.following.pair;

import io.granary.node.config.Configuration;
import io.granary.node.config.Promise;
import io.granary.node.config.QuorumLines;
import io.granary.sources.SourceDefinition;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The settings of a node on which applications rely, and which a standby does not get from the active site.
 *
 * @param settings by the names of their directives. A setting that is turned off is left out, so a later version that compares a further
 *     one needs a further line in the {@link SiteReport}
 */
record SiteCapabilities(Map<String, String> settings) {

    private static final String DATABASES = "cluster-databases";
    private static final String SOURCE = "source";
    private static final String APPEND_ONLY = "appendonly";
    private static final String FSYNC = "appendfsync";
    private static final List<String> OFF = List.of("", "0", "no", "off");
    private static final List<String> PORTS = List.of("port", "tls-port", "standalone-port", "standalone-tls-port",
            "standalone-replica-port", "standalone-replica-tls-port", "sentinel-port", "sentinel-tls-port");
    private static final Scale PROMISE = new Scale(Promise.DIRECTIVE, List.of(Promise.ON.word(), Promise.ZONES.word()));
    private static final List<Scale> OF_FILES = List.of(new Scale(APPEND_ONLY, List.of("yes")), new Scale(FSYNC, List.of("always")));

    /** A directive with the values that promise something, the weakest first. */
    private record Scale(String directive, List<String> values) {}

    static SiteCapabilities of(Configuration configuration) {
        Map<String, String> settings = new TreeMap<>();
        Stream<String> scales = Stream.concat(Stream.of(PROMISE), OF_FILES.stream()).map(Scale::directive);
        Stream.concat(scales, Stream.concat(PORTS.stream(), Stream.of(DATABASES)))
                .forEach(directive -> settings.put(directive, String.valueOf(configuration.rawValue(directive))));
        settings.put(SOURCE, configuration.sources().definitions().stream().map(SourceDefinition::name).collect(Collectors.joining(" ")));
        settings.values().removeIf(OFF::contains);
        if (configuration.promise().isLinearizable()) {
            // a site of release 0.7 compares these, too
            settings.put(QuorumLines.QUORUM, configuration.promise() == Promise.ZONES ? "zones" : "majority");
            settings.put("cluster-linearizable-reads", "yes");
        }
        if (!settings.containsKey(APPEND_ONLY)) {
            settings.remove(FSYNC);
        }
        return new SiteCapabilities(settings);
    }

    /** One line, such as {@code appendonly=yes,standalone-port=6379 6380}. */
    String text() {
        return settings.entrySet().stream().map(each -> each.getKey() + "=" + each.getValue()).collect(Collectors.joining(","));
    }

    /** Reads what {@link #text} has written. */
    static SiteCapabilities parse(String text) {
        Map<String, String> settings = new TreeMap<>();
        Stream.of(text.split(",", -1)).map(each -> each.split("=", 2)).filter(parts -> parts.length == 2)
                .forEach(parts -> settings.put(parts[0], parts[1]));
        return new SiteCapabilities(settings);
    }

    /** What the clients of another node would miss at this one, in the words of a configuration. The numbers of ports may differ. */
    List<String> lacks(SiteCapabilities wanted) {
        List<String> lacks = new ArrayList<>(weaker(List.of(PROMISE), wanted));
        lacks.addAll(weaker(OF_FILES, wanted));
        if (databases() < wanted.databases()) {
            lacks.add(DATABASES + " " + wanted.databases());
        }
        for (String directive : PORTS) {
            for (int server = 0; server < wanted.words(directive).size(); server++) {
                if (wanted.hasPort(directive, server) && !hasPort(directive, server)) {
                    lacks.add(server == 0 ? directive : directive + " for server " + (server + 1));
                }
            }
        }
        wanted.words(SOURCE).stream().filter(name -> !words(SOURCE).contains(name)).forEach(name -> lacks.add(SOURCE + " " + name));
        return lacks;
    }

    private List<String> weaker(List<Scale> scales, SiteCapabilities wanted) {
        return scales.stream().filter(scale -> rank(scale) < wanted.rank(scale))
                .map(scale -> scale.directive() + " " + wanted.value(scale.directive())).toList();
    }

    private int rank(Scale scale) {
        return scale.values().indexOf(value(scale.directive()));
    }

    private long databases() {
        return value(DATABASES).matches("\\d{1,10}") ? Long.parseLong(value(DATABASES)) : 1;
    }

    private boolean hasPort(String directive, int server) {
        List<String> ports = words(directive);
        return server < ports.size() && !ports.get(server).equals("0");
    }

    private List<String> words(String directive) {
        return value(directive).isEmpty() ? List.of() : List.of(value(directive).split(" ", -1));
    }

    private String value(String directive) {
        return settings.getOrDefault(directive, "");
    }
}
