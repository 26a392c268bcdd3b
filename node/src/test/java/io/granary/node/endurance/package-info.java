/**
 * Drives nodes through random sequences of changes of their state, while clients use them, and checks that the nodes have kept their
 * promises: {@code Story} for one node and each of its starts, {@code ClusterStory} for a cluster and the table of features. The nodes run
 * in a simulation or in real time, on a disk that can be full, slow or without power.
 */
package io.granary.node.endurance;
