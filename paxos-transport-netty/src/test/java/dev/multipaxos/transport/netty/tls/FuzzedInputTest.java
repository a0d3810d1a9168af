package dev.multipaxos.transport.netty.tls;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.transport.netty.io.Frame;
import dev.multipaxos.transport.netty.io.FrameDecoder;
import dev.multipaxos.transport.netty.io.FrameException;
import dev.multipaxos.transport.netty.io.HostPort;
import dev.multipaxos.transport.netty.io.RawSocket;
import dev.multipaxos.transport.netty.tls.DerivedIdentity.Role;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.DecoderException;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;

/**
 * The fuzz target that {@code bin/nightly fuzz} runs for this module. It covers the parsers for frames, addresses,
 * tokens and the names in certificates. Every build also runs this target on the seed inputs and on the inputs that the
 * fuzzer found earlier.
 */
public final class FuzzedInputTest {

    /** The inputs that the fuzzer has found, one per file. */
    private static final Path FOUND = Path.of("src", "test", "resources", "fuzz");

    private static final int BODY_BYTES_MAX = 1024;

    FuzzedInputTest() {}

    /** Called before fuzzing starts, with the directory from which the fuzzer reads its seeds. */
    public static void fuzzerInitialize(String[] arguments) throws Exception {
        int seed = 0;
        for (byte[] bytes : seeds()) {
            Files.write(Path.of(arguments[0], "seed-" + seed++), bytes);
        }
    }

    /** Called by the fuzzer for each input. */
    public static void fuzzerTestOneInput(byte[] bytes) {
        checkFrames(bytes);
        checkAddress(new String(bytes, StandardCharsets.UTF_8));
        checkTokens(new String(bytes, StandardCharsets.UTF_8));
        checkCertificate(bytes);
    }

    /** Checks that the decoded frames and the error do not depend on how the stream is fragmented. */
    private static void checkFrames(byte[] stream) {
        List<Object> whole = decoded(stream, Math.max(1, stream.length));
        assertThat(decoded(stream, 3)).isEqualTo(whole);
        ByteBuf again = Unpooled.buffer();
        for (Object said : whole) {
            if (said instanceof Frame frame) {
                Frame.write(again, new CRC32C(), frame.kind(), frame.body(), Bytes.EMPTY);
            }
        }
        assertThat(Arrays.copyOf(stream, again.readableBytes())).isEqualTo(ByteBufUtil.getBytes(again));
    }

    private static List<Object> decoded(byte[] stream, int step) {
        FrameDecoder decoder = new FrameDecoder();
        decoder.bodyBytesMax(BODY_BYTES_MAX);
        EmbeddedChannel channel = new EmbeddedChannel(decoder);
        List<Object> said = new ArrayList<>();
        try {
            for (int at = 0; at < stream.length; at += step) {
                channel.writeInbound(Unpooled.copiedBuffer(stream, at, Math.min(step, stream.length - at)));
            }
        } catch (DecoderException e) {
            if (!(e.getCause() instanceof FrameException refused)) {
                throw e;
            }
            assertThat(refused).message().isNotBlank();
            said.add(String.valueOf(refused.getMessage()));
        }
        List<Object> frames = new ArrayList<>();
        for (Object frame = channel.readInbound(); frame != null; frame = channel.readInbound()) {
            frames.add(frame);
        }
        frames.addAll(said);
        channel.finishAndReleaseAll();
        return frames;
    }

    private static void checkAddress(String text) {
        try {
            HostPort address = HostPort.parse(text);
            assertThat(HostPort.parse(address.toString())).isEqualTo(address);
        } catch (IllegalArgumentException e) {
            assertThat(e).message().startsWith("address '");
        }
    }

    /** Checks that a token has only one spelling, and that an error is one of the fixed texts, which show no input. */
    private static void checkTokens(String text) {
        try {
            assertThat(Token.parse(text).stream().map(Token::text)).isEqualTo(SharedKey.entries(text, "token"));
        } catch (IllegalArgumentException e) {
            assertThat(e).message().matches("the token (is empty|does not start with|is incomplete)[ -~]{40,140}");
        }
    }

    private static void checkCertificate(byte[] bytes) {
        X509Certificate certificate;
        try {
            certificate = (X509Certificate)
                    CertificateFactory.getInstance("X.509").generateCertificate(new ByteArrayInputStream(bytes));
        } catch (CertificateException e) {
            return; // The JDK's parser is not under test.
        }
        DerivedCertificate.owner(certificate);
        CertificateNames.of(certificate, "shop", AcceptedNames.NONE);
        try {
            assertThat(CertificateNames.own(certificate, Path.of("cert.pem"), AcceptedNames.NONE)
                            .cluster())
                    .isNotEmpty();
        } catch (IOException e) {
            assertThat(e).message().contains("names");
        }
    }

    private static List<byte[]> seeds() throws Exception {
        List<byte[]> seeds = new ArrayList<>();
        for (String body : List.of("", "hello", "x".repeat(BODY_BYTES_MAX + 1))) {
            seeds.add(RawSocket.frame(Frame.HELLO, body));
        }
        for (String text :
                List.of("a.example:7001", " [fe80::1%Eth0]:7001 ", "A:0", "\ufeff10.0.0.1:7001", "GET / HTTP/1.1")) {
            seeds.add(text.getBytes(StandardCharsets.UTF_8));
        }
        seeds.add(new Authority("an authority")
                .sign("multipaxos://shop/node/1", "multipaxos://shop/client/till")
                .certificate()
                .getEncoded());
        Token token = Secret.parse("s".repeat(32)).getFirst().token(new DerivedIdentity(Role.OPERATOR, "a.b"));
        seeds.add((token.text() + " ,\r\n" + token.text()).getBytes(StandardCharsets.UTF_8));
        seeds.add(DerivedCertificate.create(token.identity(), Ed25519.keys(token.seed()))
                .getEncoded());
        if (Files.exists(FOUND)) {
            try (Stream<Path> found = Files.list(FOUND)) {
                for (Path file : found.sorted().toList()) {
                    seeds.add(Files.readAllBytes(file));
                }
            }
        }
        return seeds;
    }

    @Test
    void seeds_and_earlier_findings_are_parsed_or_rejected_cleanly() throws Exception {
        seeds().forEach(FuzzedInputTest::fuzzerTestOneInput);
    }
}
