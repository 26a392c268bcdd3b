/**
 * Shapes of GEOSHAPE fields, and how two of them lie to each other. Shapes on the globe are first projected onto a plane on which their
 * lines are straight. This package does not know documents or queries.
 */
package io.granary.modules.search.shape;
