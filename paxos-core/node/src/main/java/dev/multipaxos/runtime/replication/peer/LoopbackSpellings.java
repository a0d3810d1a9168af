package dev.multipaxos.runtime.replication.peer;

import dev.multipaxos.Member;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.runtime.base.config.JoinConfig;
import dev.multipaxos.runtime.base.config.MemberOptions;
import dev.multipaxos.spi.ForwardingTransport;
import dev.multipaxos.spi.Transport;
import dev.multipaxos.util.AddressParts;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Dials each loopback address as this node's configuration spells it. Members compare and store addresses in {@link
 * Address#plain canonical form}, in which all loopback names are {@code 127.0.0.1}. A member that listens on
 * {@code [::1]} does not respond there. Thread-safe.
 */
public final class LoopbackSpellings extends ForwardingTransport {
    private final Map<String, String> spellings;

    private LoopbackSpellings(Transport delegate, Map<String, String> spellings) {
        super(delegate);
        this.spellings = spellings;
    }

    /** {@return the transport of the options, which is wrapped only if they have another spelling} */
    public static Transport of(MemberOptions options) {
        List<String> configured = new ArrayList<>();
        for (Member member : options.initialMembers().members()) {
            configured.add(member.address());
        }
        JoinConfig join = options.joinConfig;
        if (join != null) {
            configured.addAll(join.seeds());
        }
        Map<String, String> spellings = new HashMap<>();
        for (String address : configured) {
            if (AddressParts.isLoopback(address) && !isIpv4Loopback(address)) {
                spellings.put(Address.plain(address), address.strip());
            }
        }
        // Members that bind 127.0.0.1 explicitly respond only there, however they are listed.
        return spellings.isEmpty() || isIpv4Loopback(options.bind == null ? "" : options.bind)
                ? options.transport()
                : new LoopbackSpellings(options.transport(), spellings);
    }

    private static boolean isIpv4Loopback(String address) {
        return address.strip().startsWith("127.");
    }

    private String asConfigured(String address) {
        return spellings.getOrDefault(Address.plain(address), address);
    }

    @Override
    public void connect(int node, String address) {
        super.connect(node, asConfigured(address));
    }

    @Override
    public void ask(String address, Bytes hello, Bytes request, Answer answer) {
        super.ask(asConfigured(address), hello, request, answer);
    }

    @Override
    public @Nullable Link openLink(String address, Bytes hello, LinkListener listener) {
        return super.openLink(asConfigured(address), hello, listener);
    }
}
