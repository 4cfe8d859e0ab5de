/// The block devices of Linux that attachments are made of.
package io.lumeo.host.kernel;
