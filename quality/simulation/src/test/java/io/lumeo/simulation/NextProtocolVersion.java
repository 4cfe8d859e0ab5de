package io.lumeo.simulation;

import static io.lumeo.cluster.protocol.ProtocolVersion.CURRENT;

import io.lumeo.cluster.metadata.ClusterMetadataCommand;
import io.lumeo.cluster.metadata.ClusterMetadataCommandCodec;
import io.lumeo.cluster.protocol.ProtocolVersion;
import io.lumeo.cluster.protocol.files.ClusterFileChange;

/// A protocol version that only tests declare, so that there is one to upgrade to. It pretends to
/// introduce files and the datanodes' statistics.
final class NextProtocolVersion {
  static final ProtocolVersion NUMBER = new ProtocolVersion(CURRENT.major(), CURRENT.minor() + 1);

  private NextProtocolVersion() {}

  /// Replaces [ClusterMetadataCommandCodec#requiredVersion].
  static ProtocolVersion requiredBy(ClusterMetadataCommand command) {
    return introduces(command) ? NUMBER : ClusterMetadataCommandCodec.requiredVersion(command);
  }

  /// Whether the record or field in this line of a [RecordedWireSchema] counts as new.
  static boolean introduces(String line) {
    return line.matches(
        "(record|field) ClusterFileRequest\\..*|field \\S+ (stats|datanodeStats) .*");
  }

  private static boolean introduces(ClusterMetadataCommand command) {
    return command instanceof ClusterMetadataCommand.Batch batch
        ? batch.commands().stream().anyMatch(NextProtocolVersion::introduces)
        : command instanceof ClusterMetadataCommand.ChangeFiles files
            && !(files.change() instanceof ClusterFileChange.SetProperty);
  }
}
