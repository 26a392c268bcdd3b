package io.granary.tools.cluster;

/** A problem with the node that has it. */
public record Complaint(NodeReport node, NodeProblem problem) {}
