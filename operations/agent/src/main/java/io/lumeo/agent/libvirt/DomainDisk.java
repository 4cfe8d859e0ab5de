package io.lumeo.agent.libvirt;

import io.lumeo.block.StorageException;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.StorageCapability;
import io.lumeo.storage.Volume;
import io.lumeo.storage.naming.RbdAddress;
import java.io.IOException;
import java.io.StringReader;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import javax.xml.parsers.DocumentBuilderFactory;
import javax.xml.parsers.ParserConfigurationException;
import javax.xml.xpath.XPathExpressionException;
import javax.xml.xpath.XPathFactory;
import javax.xml.xpath.XPathNodes;
import org.xml.sax.InputSource;
import org.xml.sax.SAXException;

/// A writable disk of a libvirt domain. A component that does not apply is empty.
///
/// @param target its name in the domain, such as `vdb`
/// @param device the id of its block device in QEMU, while the domain runs
/// @param format `raw` or `qcow2`, for example
/// @param protocol `nbd` or `rbd`, for example; empty for a block device
/// @param source the device, the NBD export or the RBD image
/// @param socket the Unix socket of the NBD server
/// @param reconnects whether requests wait for a lost server
/// @param encrypted whether QEMU decrypts it
public record DomainDisk(
    String target,
    String device,
    String format,
    String protocol,
    String source,
    String socket,
    boolean reconnects,
    boolean encrypted) {
  /// Parses the output of `virsh dumpxml`.
  static List<DomainDisk> parse(String xml) throws StorageException {
    try {
      var parsers = DocumentBuilderFactory.newDefaultInstance();
      parsers.setFeature("http://apache.org/xml/features/disallow-doctype-decl", true);
      var domain = parsers.newDocumentBuilder().parse(new InputSource(new StringReader(xml)));
      var path = XPathFactory.newDefaultInstance().newXPath();
      var disks = new ArrayList<DomainDisk>();
      var writable = "/domain/devices/disk[not(readonly)]";
      for (var disk : path.evaluateExpression(writable, domain, XPathNodes.class)) {
        disks.add(
            new DomainDisk(
                path.evaluate("target/@dev", disk),
                path.evaluate("alias/@name", disk)
                    + (path.evaluate("target/@bus", disk).equals("virtio")
                        ? "/virtio-backend"
                        : ""),
                path.evaluate("driver/@type", disk),
                path.evaluate("source/@protocol", disk),
                path.evaluate("source/@dev | source/@name", disk),
                path.evaluate("source/host/@socket", disk),
                path.evaluateExpression("source/reconnect/@delay > 0", disk, Boolean.class),
                path.evaluateExpression("count(.//encryption) > 0", disk, Boolean.class)));
      }
      return disks;
    } catch (ParserConfigurationException
        | SAXException
        | XPathExpressionException
        | IOException e) {
      throw new StorageException.CommandFailed(
          "cannot parse the domain XML from virsh: " + e.getMessage(), e);
    }
  }

  /// Whether this disk has the source that `lumeo volume export` prints for a volume, by its UUID
  /// or its name. A cluster's volume may be served by any gateway.
  public boolean isOn(Inventory inventory, Volume volume) {
    var address = volume.attributes().address();
    if (address == null || volume.isSnapshot()) {
      return false;
    }
    return switch (protocol) {
      case "" -> source.equals(address);
      case "rbd" -> RbdAddress.parse(address).filter(rbd -> rbd.image().equals(source)).isPresent();
      case "nbd" ->
          address.startsWith("nbd")
              && List.of(volume.uuid(), volume.name())
                  .contains(source.substring(source.lastIndexOf('/') + 1))
              && (("socket=" + socket).equals(URI.create(address).getQuery())
                  || (socket.isEmpty() && volume.hasRemoteGuest())
                  || inventory
                      .pool(volume.pool())
                      .filter(pool -> pool.supports(StorageCapability.NODES))
                      .isPresent());
      default -> false;
    };
  }
}
