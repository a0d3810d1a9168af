/**
 * JMH microbenchmarks. Run them with {@code java -jar benchmarks/target/benchmarks.jar}. This module is not published.
 */
@NullMarked
package dev.multipaxos.benchmarks;

import org.jspecify.annotations.NullMarked;
