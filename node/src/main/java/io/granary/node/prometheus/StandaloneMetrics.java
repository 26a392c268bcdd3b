package io.granary.node.prometheus;

/**
 * The standalone servers inside a cluster from the second one on. The first one has plain fields in INFO, which {@link ExportedNames}
 * lists.
 */
final class StandaloneMetrics {

    private StandaloneMetrics() {}

    static void write(Exposition page, Figures figures) {
        figures.each("standalone", (server, parts) -> {
            for (String figure : new String[] {"served", "keys", "clients", "joins"}) {
                page.gauge("granary_standalone_" + figure, "standalone_" + figure + " of Standalone")
                        .add(parts.get(figure), "server", server);
            }
            page.counter("granary_standalone_joined_bytes_total", "standalone_joined_bytes of Standalone")
                    .add(parts.get("joined_bytes"), "server", server);
        });
    }
}
