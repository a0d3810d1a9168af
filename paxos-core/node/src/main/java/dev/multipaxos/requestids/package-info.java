/** The expiry of request ids, which all request tables share. This package is internal to the library. */
@NullMarked
package dev.multipaxos.requestids;

import org.jspecify.annotations.NullMarked;
