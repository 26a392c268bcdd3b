/** Which command runs which tests, and which programs of the machine a test may use. CONTRIBUTING.md explains the tiers. */
package io.granary.slots.tier;
