package io.granary.node.simulation;

import org.junit.platform.engine.FilterResult;
import org.junit.platform.engine.TestDescriptor;
import org.junit.platform.engine.TestTag;
import org.junit.platform.engine.support.descriptor.MethodSource;
import org.junit.platform.launcher.PostDiscoveryFilter;

/**
 * Leaves the simulated tests of a module to the suite that {@code -Dgranary.suite} names, so that they do not run twice. Surefire gives a
 * suite to one JVM. Without it, each JVM starts its own simulator, which spends minutes on compiling the same code.
 */
public final class SimulationSuites implements PostDiscoveryFilter {

    public static final String TAG = "simulated";

    private final String suite = System.getProperty("granary.suite", "");
    private final boolean suiteExists = !suite.isEmpty() && getClass().getResource("/" + suite.replace('.', '/') + ".class") != null;

    @Override
    public FilterResult apply(TestDescriptor test) {
        boolean runsInSuite = test.getUniqueId().getSegments().stream().anyMatch(segment -> segment.getValue().equals(suite));
        return FilterResult.includedIf(runsInSuite || !belongsToSuite(test));
    }

    /** A suite selects the tests of its package that have the tag. */
    private boolean belongsToSuite(TestDescriptor test) {
        return suiteExists && test.getTags().contains(TestTag.create(TAG)) && test.getSource().orElse(null) instanceof MethodSource method
                && method.getClassName().startsWith(suite.substring(0, suite.lastIndexOf('.') + 1));
    }
}
