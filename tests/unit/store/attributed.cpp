#include "store/common/attributed.hpp"

#include "store/common/json_text.hpp"

#include <boost/test/unit_test.hpp>

namespace store = streamld::store;

BOOST_AUTO_TEST_SUITE(store_attributed)

BOOST_AUTO_TEST_CASE(a_payload_comes_back_whatever_marks_it_holds) {
    const std::string attributes = R"("id":"a,\"data\":}\n,","type":"t")";
    const std::string deepest = std::string(64, '[') + std::string(64, ']');
    for (const std::string type : {"application/json", "image/png"}) {
        for (const std::string payload : {" {\"a\":1,\"data\":2}\n", "1", deepest.c_str()}) {
            store::append_request request("s", store::new_event(payload));
            request.content_type = type;

            store::attach_attributes(request, attributes);

            const auto& stored = request.events.front().payload;
            const auto content = store::as_published(request.content_type, stored);
            BOOST_TEST(content.content_type == type);
            BOOST_TEST(content.payload == payload);
            BOOST_TEST(content.attributes == attributes);
            const bool is_json = !store::check_json(stored, store::json_depth_max).fault;
            BOOST_TEST(store::is_json_type(request.content_type) == is_json);
        }
    }
}

BOOST_AUTO_TEST_CASE(what_only_has_the_type_stays_as_it_is) {
    for (const std::string_view payload :
         {"1", R"({"streamldtype":")", R"({"streamldtype":"a/b",)"})
        BOOST_TEST(store::as_published(store::attributed_type, payload).payload == payload);
}

BOOST_AUTO_TEST_SUITE_END()
