/**
 * Updates the pods of a Kubernetes StatefulSet from a Job. It evicts pods and never deletes them, so that the PodDisruptionBudget applies.
 */
package io.granary.tools.rollout;
