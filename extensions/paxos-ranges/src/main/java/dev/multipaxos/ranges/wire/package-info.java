/** Types that clients and ranges share: key spans, group names and codecs. Not for applications. */
@NullMarked
package dev.multipaxos.ranges.wire;

import org.jspecify.annotations.NullMarked;
