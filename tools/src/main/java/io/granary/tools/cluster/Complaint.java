package io.granary.tools.cluster;

/** A problem with the node that has it. */
record Complaint(NodeReport node, NodeProblem problem) {}
