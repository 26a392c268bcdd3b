package io.granary.tools.kubernetes;

import io.granary.slots.tier.Programs;
import java.nio.file.Path;

/** The locations of the Helm chart and of Helm. */
final class Chart {

    static final Path DEPLOY = Path.of("").toAbsolutePath().resolveSibling("deploy");
    static final String DIRECTORY = DEPLOY.resolve("helm/granary").toString();
    /** The argument that enables the optional parts. */
    static final String ALL_OPTIONS = "--values=" + Path.of("src/test/resources/chart-options.yaml").toAbsolutePath();

    private Chart() {}

    /** The chart of the last release. */
    static String released() {
        return Programs.installed("released/deploy/helm/granary").toString();
    }

    static Path helm() {
        return Programs.installed("helm/bin/helm");
    }
}
