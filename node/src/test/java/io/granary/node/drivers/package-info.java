/** Tests with the libraries and tools that users connect to a node. */
package io.granary.node.drivers;
