package io.granary.tools;

import io.granary.node.simulation.SimulationSuites;
import org.junit.platform.suite.api.IncludeTags;
import org.junit.platform.suite.api.SelectPackages;
import org.junit.platform.suite.api.Suite;

/** See {@link SimulationSuites}. The suite takes long, so its name comes first in the alphabetical order of the tests. */
@Suite
@SelectPackages("io.granary.tools")
@IncludeTags(SimulationSuites.TAG)
class AllSimulations {}
