/** The dictionaries of FT.SUGADD and FT.SUGGET, which complete what a user types. A dictionary is a hash, and needs no index. */
package io.granary.modules.search.suggestion;
