/** The client and the launcher of other servers that the tests of all modules use. */
package io.granary.slots.kit;
