package io.lumeo.simulation;

import static io.lumeo.cluster.protocol.ProtocolVersion.CURRENT;

import io.lumeo.cluster.metadata.MetadataCommand;
import io.lumeo.cluster.metadata.MetadataCommandCodec;
import io.lumeo.cluster.protocol.ProtocolVersion;
import io.lumeo.cluster.protocol.files.FileChange;

/// A protocol version that only tests declare, so that there is one to upgrade to. It pretends to
/// introduce files and the datanodes' statistics.
final class NextProtocolVersion {
  static final ProtocolVersion NUMBER = new ProtocolVersion(CURRENT.major(), CURRENT.minor() + 1);

  private NextProtocolVersion() {}

  /// Replaces [MetadataCommandCodec#requiredVersion].
  static ProtocolVersion requiredBy(MetadataCommand command) {
    return introduces(command) ? NUMBER : MetadataCommandCodec.requiredVersion(command);
  }

  /// Whether the record or field in this line of a [RecordedWireSchema] counts as new.
  static boolean introduces(String line) {
    return line.matches("(record|field) FileRequest\\..*|field \\S+ (stats|datanodeStats) .*");
  }

  private static boolean introduces(MetadataCommand command) {
    return command instanceof MetadataCommand.Batch batch
        ? batch.commands().stream().anyMatch(NextProtocolVersion::introduces)
        : command instanceof MetadataCommand.ChangeFiles files
            && !(files.change() instanceof FileChange.SetProperty);
  }
}
