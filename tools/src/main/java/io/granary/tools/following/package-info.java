/**
 * What an operator does with a cluster that follows another server: the check before the copy, and the state of the copy.
 * The nodes themselves copy the data. This package asks the upstream only for facts that cost it little, and never writes into its data.
 */
package io.granary.tools.following;
