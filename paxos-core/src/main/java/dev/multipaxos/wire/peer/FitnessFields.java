package dev.multipaxos.wire.peer;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Parser;
import dev.multipaxos.wire.HeaderFields;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.wire.peer.ControlMessage.Fitness;
import dev.multipaxos.wire.proto.PeerProto;
import dev.multipaxos.wire.proto.PeerProto.PeerHead;
import java.io.IOException;
import java.util.Map;
import java.util.TreeMap;

/** Encodes and decodes {@link Fitness} reports. */
final class FitnessFields {
    private static final Parser<PeerProto.Fitness> FITNESS = HeaderFields.parser(PeerProto.Fitness.parser());

    private FitnessFields() {}

    static OutgoingHeader of(Fitness report) {
        PeerProto.Fitness.Builder proto = PeerProto.Fitness.newBuilder()
                .setWantsResponse(report.purpose().wantsResponse())
                .setAppoints(report.purpose().appoints())
                .setDrains(report.purpose().drains())
                .setIsDrained(report.purpose().isDrained())
                .setTransfers(report.purpose().transfers())
                .setMayLead(report.mayLead())
                .setExecutedUpTo(report.apply().executedUpTo())
                .setApplyStallNanos(report.apply().stallNanos())
                .setLagNanos(report.apply().lagNanos())
                .setCommandNanos(report.apply().commandNanos())
                .setSlowestSlotNanos(report.apply().slowestSlotNanos())
                .setApplyIsHeavy(report.apply().isHeavy())
                .setApplyIsCapturing(report.apply().isCapturing())
                .setDiskDelayNanos(report.machine().diskDelayNanos())
                .setDiskStallNanos(report.machine().diskStallNanos())
                .setSentNanos(report.echo().sentNanos())
                .setEchoedNanos(report.echo().echoedNanos())
                .setHeldNanos(report.echo().heldNanos());
        report.machine()
                .distanceNanos()
                .forEach((peer, nanos) -> proto.addPeers(peer).addDistanceNanos(nanos));
        return new OutgoingHeader(PeerHead.FITNESS_FIELD_NUMBER, proto.build());
    }

    static Fitness read(CodedInputStream in) throws IOException {
        PeerProto.Fitness proto = HeaderFields.readMessage(in, FITNESS);
        return new Fitness(
                new Fitness.Purpose(
                        proto.getWantsResponse(), proto.getAppoints(), proto.getDrains(), proto.getIsDrained(), (int)
                                HeaderFields.notNegative("the number of transfers", proto.getTransfers())),
                proto.getMayLead(),
                new Fitness.Apply(
                        HeaderFields.notNegative("the last executed slot", proto.getExecutedUpTo()),
                        duration(proto.getApplyStallNanos()),
                        duration(proto.getLagNanos()),
                        duration(proto.getCommandNanos()),
                        duration(proto.getSlowestSlotNanos()),
                        proto.getApplyIsHeavy(),
                        proto.getApplyIsCapturing()),
                new Fitness.Machine(
                        duration(proto.getDiskDelayNanos()), duration(proto.getDiskStallNanos()), distances(proto)),
                new Fitness.Echo(proto.getSentNanos(), proto.getEchoedNanos(), duration(proto.getHeldNanos())));
    }

    private static Map<Integer, Long> distances(PeerProto.Fitness proto) throws WireException {
        if (proto.getPeersCount() != proto.getDistanceNanosCount()) {
            throw HeaderFields.bad("a fitness report with " + proto.getPeersCount() + " peers and "
                    + proto.getDistanceNanosCount() + " distances");
        }
        Map<Integer, Long> distances = new TreeMap<>();
        for (int i = 0; i < proto.getPeersCount(); i++) {
            distances.put(HeaderFields.node("a peer", proto.getPeers(i)), duration(proto.getDistanceNanos(i)));
        }
        return distances;
    }

    private static long duration(long nanos) throws WireException {
        return HeaderFields.notNegative("a duration in a fitness report", nanos);
    }
}
