/** Tests of the defaults: however Granary is started, an acknowledged write survives the failure of any machines. */
package io.granary.tools.durability;
