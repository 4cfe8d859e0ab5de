package io.lumeo.cluster.gateway;

import io.lumeo.nbd.NbdAttachmentStore;
import java.io.IOException;
import java.util.List;

/// Stores the remote attachments of a cluster volume at the masters, so that every gateway knows
/// them. Must not be called on the loop.
final class GatewayAttachmentStore implements NbdAttachmentStore {
  private final MigratableVolume volume;
  private volatile Runnable stopKeeping = () -> {};

  GatewayAttachmentStore(MigratableVolume volume) {
    this.volume = volume;
  }

  @Override
  public List<String> attachments() {
    return volume.remoteAttachments();
  }

  @Override
  public void update(List<String> added, List<String> removed) throws IOException {
    GatewayFutures.await(volume.updateRemoteAttachments(added, removed));
  }

  @Override
  public void acquireLease(Takeover takeover) throws IOException {
    GatewayFutures.await(volume.acquireLease(takeover));
  }

  @Override
  public boolean hasLostLease() throws IOException {
    return GatewayFutures.await(volume.hasLostLease());
  }

  @Override
  public void keepLease(String reason) {
    stopKeeping = volume.keepLease(reason);
  }

  @Override
  public boolean isReplicated() {
    return true;
  }

  void stopKeepingLease() {
    stopKeeping.run();
  }
}
