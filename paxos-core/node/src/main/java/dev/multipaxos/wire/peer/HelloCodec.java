package dev.multipaxos.wire.peer;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Parser;
import com.google.protobuf.UnsafeByteOperations;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.wire.Contact;
import dev.multipaxos.wire.FeatureLevels;
import dev.multipaxos.wire.HeaderFields;
import dev.multipaxos.wire.PeerText;
import dev.multipaxos.wire.RegisterCodec;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.wire.proto.HandshakeProto.ClientHello;
import dev.multipaxos.wire.proto.HandshakeProto.HelloFrame;
import dev.multipaxos.wire.proto.HandshakeProto.MemberHello;
import dev.multipaxos.wire.proto.HandshakeProto.Refusal;
import dev.multipaxos.wire.proto.HandshakeProto.RefusalCause;
import dev.multipaxos.wire.stored.RestartPoint;
import org.jspecify.annotations.Nullable;

/** Encodes and decodes the handshake. Stateless and thread-safe. */
public final class HelloCodec {
    private static final Parser<HelloFrame> HELLO = HeaderFields.parser(HelloFrame.parser());

    private HelloCodec() {}

    /** Encodes a handshake as a complete frame. */
    public static Bytes encode(Hello hello) {
        return Bytes.wrap(toProto(hello).toByteArray());
    }

    private static HelloFrame toProto(Hello hello) {
        if (hello instanceof Hello.Member member) {
            Bytes foundation = member.bootstrapRecord();
            MemberHello.Builder proto = MemberHello.newBuilder()
                    .setCluster(member.cluster())
                    .setGroup(member.group())
                    .setFrom(member.from())
                    .setTo(member.to())
                    .setStorageId(member.storageId())
                    .setBootCount(member.bootCount())
                    .setPosition(member.position())
                    .setBootstrapRecord(UnsafeByteOperations.unsafeWrap(
                            foundation.array(), foundation.offset(), foundation.length()))
                    .setIncarnationId(member.incarnationId())
                    .setLevel(member.levels().level())
                    .setVersion(member.levels().version())
                    .setValueBytesMax(member.levels().valueBytes())
                    .setFrameBytesMax(member.levels().frameBytes())
                    .setAddress(member.address())
                    .setPriority(member.priority())
                    .setKind(member.kind().number())
                    .setFirstChange(member.firstChange())
                    .setZone(member.zone())
                    .setInstanceId(member.instanceId());
            RestartPoint restartPoint = member.restartPoint();
            if (restartPoint != null) {
                proto.setRestartPoint(restartPoint.toProto());
            }
            return HelloFrame.newBuilder()
                    .setVersion(member.version())
                    .setMember(proto)
                    .build();
        } else if (hello instanceof Hello.Client client) {
            return HelloFrame.newBuilder()
                    .setVersion(client.version())
                    .setClient(ClientHello.newBuilder()
                            .setCluster(client.cluster())
                            .setGroup(client.group())
                            .setAcceptsHosts(client.acceptsHosts())
                            .setDiscovers(client.discovers())
                            .setMember(client.member())
                            .setOperates(client.operates())
                            .setRelayed(client.relayed()))
                    .build();
        } else if (hello instanceof Hello.Refusal refusal) {
            return HelloFrame.newBuilder()
                    .setVersion(refusal.version())
                    .setRefusal(refusal(refusal))
                    .build();
        }
        throw new IllegalStateException("no encoding for " + hello.getClass());
    }

    private static Refusal.Builder refusal(Hello.Refusal refusal) {
        Refusal.Builder proto = Refusal.newBuilder().setReason(refusal.reason());
        Hello.Exclusion exclusion = refusal.exclusion();
        if (exclusion != null) {
            proto.setCause(
                            switch (exclusion.cause()) {
                                case ANOTHER_STORAGE -> RefusalCause.REFUSAL_CAUSE_ANOTHER_STORAGE;
                                case OLD_COPY -> RefusalCause.REFUSAL_CAUSE_OLD_COPY;
                                case REMOVED -> RefusalCause.REFUSAL_CAUSE_REMOVED;
                            })
                    .setCluster(exclusion.cluster())
                    .setNode(exclusion.node())
                    .setStorageId(exclusion.storageId())
                    .setBootCount(exclusion.bootCount());
        }
        return proto;
    }

    /**
     * Decodes a handshake. This method accepts a handshake from a newer version, because comparing the versions is left
     * to the caller.
     *
     * @param bytes a complete, untrusted frame
     * @throws WireException if the frame is invalid
     */
    public static Hello decode(Bytes bytes) throws WireException {
        HelloFrame proto;
        try {
            proto = HELLO.parseFrom(bytes.array(), bytes.offset(), bytes.length());
        } catch (InvalidProtocolBufferException e) {
            throw HeaderFields.invalid("handshake", e);
        }
        int version = proto.getVersion();
        if (version < 1) {
            throw HeaderFields.bad("a handshake without a version; the connecting peer uses another protocol");
        }
        return switch (proto.getKindCase()) {
            case MEMBER -> member(version, proto.getMember());
            case CLIENT ->
                new Hello.Client(
                        version,
                        proto.getClient().getCluster(),
                        HeaderFields.group(proto.getClient().getGroup()),
                        proto.getClient().getAcceptsHosts(),
                        proto.getClient().getDiscovers(),
                        (int) HeaderFields.notNegative(
                                "the requested member", proto.getClient().getMember()),
                        proto.getClient().getOperates(),
                        proto.getClient().getRelayed());
            case REFUSAL ->
                new Hello.Refusal(
                        version, PeerText.oneLine(proto.getRefusal().getReason()), exclusion(proto.getRefusal()));
            case KIND_NOT_SET ->
                throw HeaderFields.bad("a handshake of version " + version
                        + " is of an unknown kind; this side uses version " + Hello.PROTOCOL_VERSION);
        };
    }

    /** Returns null for a cause that this version does not know. The human-readable reason is still available. */
    private static Hello.@Nullable Exclusion exclusion(Refusal refusal) throws WireException {
        Hello.Cause cause = switch (refusal.getCause()) {
            case REFUSAL_CAUSE_ANOTHER_STORAGE -> Hello.Cause.ANOTHER_STORAGE;
            case REFUSAL_CAUSE_OLD_COPY -> Hello.Cause.OLD_COPY;
            case REFUSAL_CAUSE_REMOVED -> Hello.Cause.REMOVED;
            case REFUSAL_CAUSE_UNSPECIFIED, UNRECOGNIZED -> null;
        };
        return cause == null
                ? null
                : new Hello.Exclusion(
                        cause,
                        refusal.getCluster(),
                        HeaderFields.node("the refused", refusal.getNode()),
                        refusal.getStorageId(),
                        HeaderFields.notNegative("the boot count", refusal.getBootCount()));
    }

    private static Hello member(int version, MemberHello member) throws WireException {
        return new Hello.Member(
                version,
                member.getCluster(),
                HeaderFields.group(member.getGroup()),
                HeaderFields.node("the sender", member.getFrom()),
                (int) HeaderFields.notNegative("the receiver's id", member.getTo()),
                member.getStorageId(),
                HeaderFields.notNegative("the boot count", member.getBootCount()),
                HeaderFields.notNegative("the journal position", member.getPosition()),
                Bytes.wrap(member.getBootstrapRecord().toByteArray()),
                member.getIncarnationId(),
                new FeatureLevels(
                        (int) HeaderFields.notNegative("the level", member.getLevel()),
                        (int) HeaderFields.notNegative("the application's version", member.getVersion()),
                        (int) HeaderFields.notNegative("the largest value", member.getValueBytesMax()),
                        (int) HeaderFields.notNegative("the largest frame", member.getFrameBytesMax())),
                PeerText.oneLine(member.getAddress()),
                member.getPriority(),
                Contact.Kind.of(member.getKind()),
                member.getFirstChange(),
                RegisterCodec.zone(PeerText.oneLine(member.getZone())),
                member.getInstanceId(),
                RestartPoint.of(member.getRestartPoint()));
    }
}
