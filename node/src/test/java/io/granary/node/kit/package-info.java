/** What the tests of a node share: nodes in this JVM, other servers, and readers of replies. See docs/internals/testing.md. */
package io.granary.node.kit;
