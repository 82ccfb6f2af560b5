// SPDX-License-Identifier: BSL-1.0
// Lets a test reach a private member, so that the library needs no accessor for it. Access is not
// checked in an explicit instantiation:
//
//     struct size_tag { friend constexpr auto pointer_to(size_tag); };
//     template struct private_member<size_tag, &buffer::size_>;
//     ... one.*pointer_to(size_tag{})
#pragma once

namespace synod::test {

template <class Tag, auto Pointer>
struct private_member {
  friend constexpr auto pointer_to(Tag) { return Pointer; }
};

}  // namespace synod::test
