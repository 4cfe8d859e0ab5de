package io.lumeo.cluster.gateway;

import io.lumeo.block.StorageException;
import io.lumeo.block.holder.VolumeHolders;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterVolumeChange;
import io.lumeo.cluster.protocol.status.VolumeInfo;
import io.lumeo.nbd.NbdHolderStore;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;

/// The holders of a cluster's volumes, in the masters' state. Must not be called on the loop.
record GatewayHolderStore(Gateway owner) implements NbdHolderStore {
  @Override
  public String gateway() {
    return owner.node();
  }

  @Override
  public Map<String, VolumeHolders> list() throws IOException {
    return await(owner.listCurrent()).stream()
        .filter(it -> !it.holdersOrNone().entries().isEmpty())
        .collect(Collectors.toMap(VolumeInfo::uuid, VolumeInfo::holdersOrNone));
  }

  @Override
  public VolumeHolders read(String uuid) throws IOException {
    return await(owner.getCurrent(List.of(uuid))).volumes().stream()
        .findFirst()
        .map(VolumeInfo::holdersOrNone)
        .orElse(VolumeHolders.NONE);
  }

  @Override
  public boolean replace(String uuid, VolumeHolders expected, VolumeHolders next, boolean forced)
      throws IOException {
    return await(
        owner
            .submit(new ClusterVolumeChange.SetHolders(uuid, expected, next, forced))
            .thenApply(_ -> true)
            .exceptionallyCompose(failure ->
                switch (ClusterException.of(failure).code()) {
                  case STALE, NOT_FOUND -> CompletableFuture.completedFuture(false);
                  default -> CompletableFuture.failedFuture(failure);
                }));
  }

  private static <T> T await(CompletableFuture<T> reply) throws IOException {
    try {
      return GatewayReplies.await(reply);
    } catch (StorageException.Busy | StorageException.Unavailable e) {
      throw new StoreUnavailableException(e);
    }
  }
}
