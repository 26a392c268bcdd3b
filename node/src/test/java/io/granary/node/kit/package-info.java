/** What the tests of a node share: nodes in this JVM, other servers, and readers of replies. CONTRIBUTING.md says which to use. */
package io.granary.node.kit;
