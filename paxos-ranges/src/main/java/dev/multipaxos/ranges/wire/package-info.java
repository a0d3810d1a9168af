/** What clients and ranges share: spans of keys, names of groups, codecs. Not for applications. */
@NullMarked
package dev.multipaxos.ranges.wire;

import org.jspecify.annotations.NullMarked;
