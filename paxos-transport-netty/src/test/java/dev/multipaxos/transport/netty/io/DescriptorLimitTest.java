package dev.multipaxos.transport.netty.io;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DescriptorLimitTest {
    @ParameterizedTest
    @CsvSource({"20000, 20000", "1073741816, 1073741816", "9223372036854775807, 2147483647", "unlimited, 2147483647"})
    void the_soft_limit_is_read(String soft, int expected) {
        String limits = "Max processes             96000                96000                processes\n"
                + "Max open files            " + soft + "                 unlimited            files\n";

        assertThat(DescriptorLimit.parse(limits)).isEqualTo(expected);
    }
}
