/**
 * A navigable graph of vectors, which finds the nearest elements without a look at all of them (HNSW: Malkov and Yashunin, 2016).
 *
 * <p><b>Layers.</b> Every element is in layer 0, a quarter of them also in layer 1, a quarter of these in layer 2 and so on. In each
 * layer, an element has links to some elements that are near. A search begins at the entry point in the highest layer, follows the
 * links to the nearest element there, and continues from it in the layer below. In layer 0 it keeps the best candidates and looks at
 * the links of the best one, until no candidate can improve the result.
 *
 * <p><b>Links go both ways.</b> So the links to an element that is removed are found without a search, and the last element can get
 * its number. Redis also refuses files in which a link goes only one way.
 *
 * <p><b>Any link is safe.</b> A link is the number of an element, and {@link io.granary.modules.vector.graph.Links} ignores numbers that
 * no element has. So a damaged link from a file or another node costs accuracy, but never ends the process.
 *
 * <p>The elements are those of an {@link io.granary.slots.tree.ElementTree}; element 0 describes the others ({@link
 * io.granary.modules.vector.graph.GraphHeader}). This package must not know keys, commands or files, and never draws a random number:
 * replicas that get the same changes build the same graph.
 */
package io.granary.modules.vector.graph;
