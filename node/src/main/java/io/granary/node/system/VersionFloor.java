package io.granary.node.system;

import io.granary.slots.command.FeatureLevel;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * The oldest release of Granary that may share a cluster, a replication link or a pair with this version: the previous one. The floor does
 * not apply to files, to Redis and Valkey, or to a server that this version only reads.
 *
 * <p>Each refusal continues a sentence whose subject is the peer, and names the releases that the peer must pass through.
 */
public final class VersionFloor {

    private static final FeatureLevel LEVEL = FeatureLevel.V0_7_0;
    private static final int MINOR = 7;
    private static final Pattern MAJOR_ZERO = Pattern.compile("0\\.(\\d{1,4})\\..*");

    /** The oldest supported release. */
    public static final String VERSION = release(MINOR);

    /** The refusal of a peer that does not report its exact version. */
    public static final String REFUSAL = "runs a Granary release before " + VERSION + ". " + upgradePath(1);

    private VersionFloor() {}

    /** Whether a version such as {@code 0.5.0} is too old. */
    public static boolean excludes(String version) {
        return refusalOfVersion(version).isPresent();
    }

    /** Why a peer with this {@code granary_version} is refused; empty if it is supported. */
    public static Optional<String> refusalOfVersion(String version) {
        Matcher parts = MAJOR_ZERO.matcher(version);
        return parts.matches() ? refusalOfMinor(Integer.parseInt(parts.group(1))) : Optional.empty();
    }

    /** Why a replica that announces this feature level is refused; empty if it is supported. Each release has raised the level by one. */
    public static Optional<String> refusalOfLevel(int level) {
        return refusalOfMinor(Math.max(1, MINOR + level - LEVEL.number()));
    }

    private static Optional<String> refusalOfMinor(int minor) {
        return minor >= MINOR ? Optional.empty() : Optional.of("runs Granary " + release(minor) + ". " + upgradePath(minor));
    }

    private static String upgradePath(int minor) {
        return "Granary " + Version.GRANARY + " works only with " + VERSION + " or later. First upgrade one release at a time: "
                + IntStream.rangeClosed(minor + 1, MINOR).mapToObj(VersionFloor::release).collect(Collectors.joining(", "));
    }

    private static String release(int minor) {
        return "0." + minor + ".0";
    }
}
