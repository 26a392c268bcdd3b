/**
 * Shapes of GEOSHAPE fields, and how two of them lie to each other. The lines between the points are straight on the map, also if the
 * points are places on the earth. This package does not know documents or queries.
 */
package io.granary.modules.search.shape;
