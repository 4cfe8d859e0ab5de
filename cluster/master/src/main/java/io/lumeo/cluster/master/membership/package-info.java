/// Enrollment of nodes, failure detection, and the datanodes' replica reports.
package io.lumeo.cluster.master.membership;
