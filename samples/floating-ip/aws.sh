#!/bin/sh
# Moves a secondary private IP address to another AWS EC2 instance. The pool must
# contain unused private addresses from the nodes' subnet. An Elastic IP that is
# associated with the address moves with it.
#
# Requires the AWS CLI and the IAM permissions ec2:DescribeInstances and
# ec2:AssignPrivateIpAddresses.
set -eu
interface=$(aws ec2 describe-instances --instance-ids "${PROVIDER_ID##*/}" --output text \
  --query 'Reservations[0].Instances[0].NetworkInterfaces[?Attachment.DeviceIndex==`0`].NetworkInterfaceId')
aws ec2 assign-private-ip-addresses --network-interface-id "$interface" \
  --private-ip-addresses "$ADDRESS" --allow-reassignment >/dev/null
