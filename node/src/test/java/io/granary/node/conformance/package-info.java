/**
 * Tests that compare a node with another server: both get the same requests, and must give the same replies. A test of Granary alone belongs
 * in the package of its subject.
 */
package io.granary.node.conformance;
