/// The parsed JSON output of Ceph's programs: pools, namespaces, images and statistics.
///
/// Start with [OsdMap]; [CephJsonValue] reads the fields.
package io.lumeo.ceph.report;
