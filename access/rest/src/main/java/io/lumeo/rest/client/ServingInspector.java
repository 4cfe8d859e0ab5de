package io.lumeo.rest.client;

import io.lumeo.block.BlockDevice;
import io.lumeo.nbd.PrivateServer;
import io.lumeo.pools.FileSystemInspector;
import io.lumeo.storage.Inspection;
import io.lumeo.storage.InspectionRequest;
import io.lumeo.storage.Progress;
import io.lumeo.storage.StorageFailure;
import java.io.IOException;

/// An inspector for pools without a server: it serves the volume itself, on a private Unix socket,
/// while `host` inspects it.
record ServingInspector(FileSystemInspector host) implements FileSystemInspector {

  @Override
  public Inspection inspect(
      String inspection, String address, InspectionRequest request, Progress progress)
      throws StorageFailure {
    return host.inspect(inspection, address, request, progress);
  }

  @Override
  public Inspection inspectUnserved(
      String inspection, BlockDevice device, InspectionRequest request, Progress progress)
      throws StorageFailure, IOException {
    try (var server = PrivateServer.start(device)) {
      return host.inspect(inspection, server.address(), request, progress);
    }
  }

  @Override
  public void removeLeftover(String inspection) throws StorageFailure {
    host.removeLeftover(inspection);
  }
}
